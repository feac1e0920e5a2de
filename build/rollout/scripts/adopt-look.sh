#!/bin/sh
# Prints what a machine is. An adopted one skips machine-facts.sh, which starts twenty programs.

. ./node-facts.sh
adopted=$(dpkg-query --show --showformat '${db:Status-Status} ${Version}' clusteros-node 2>/dev/null)
fact adopted echo "$adopted"
. ./agent-digest.sh
fact digest digest
[ "${adopted% *}" != installed ] || exit 0
. ./machine-facts.sh

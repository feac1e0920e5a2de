#!/bin/sh
# Undoes what package-preinst.sh and package-postinst.sh did.
# shellcheck disable=SC2043 # the placeholder is a list

set -eu
[ "$1" = remove ] || exit 0
. ./package-undivert.sh
[ ! -e /var/lib/clusteros-node/masked ] || while read -r unit; do
  [ "$(readlink "/etc/systemd/system/$unit")" != /dev/null ] || rm "/etc/systemd/system/$unit"
done </var/lib/clusteros-node/masked
for user in @USER_NAMES@; do userdel "$user" 2>/dev/null || :; done
rm -rf /var/lib/clusteros-node
. ./package-reload.sh

#!/bin/sh
# Stores the labels of the inventory where the agent reads them. Input: a node.yaml.

set -eu
umask 077
command -v node-agent >/dev/null || exit 127
file=/var/lib/clusteros/inventory.yaml
new=$(mktemp "$file.XXXXXX")
trap 'rm -f "$new"' EXIT
cat >"$new"
if cmp -s "$new" "$file"; then exit 0; fi
sync "$new"
mv "$new" "$file"
sync "${file%/*}"

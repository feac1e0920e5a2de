#!/bin/sh
# Runs node-agent config apply, with these arguments, on the file that is the input.

set -eu
file=$(mktemp /run/clusteros/settings.XXXXXX)
trap 'rm -f "$file"' EXIT
cat >"$file"
node-agent config apply --json "$@" "$file"

#!/bin/sh
# Stops the agent and its units.

set -eu
[ "$1" = remove ] || exit 0
systemctl --quiet disable --now @ENABLED@ || :
systemctl stop 'clusteros-*' || :

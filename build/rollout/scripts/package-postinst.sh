#!/bin/sh
# Creates the users and folders, and starts the agent.

set -eu
[ "$1" = configure ] || exit 0
. ./package-undivert.sh
systemd-sysusers - <<'USERS'
@USERS@
USERS
systemd-tmpfiles --create @TMPFILES@
. ./package-reload.sh
systemctl --quiet enable @ENABLED@
# Not awaited: an agent that does not start says why in its status, and a package that fails says nothing.
systemctl restart --no-block @ENABLED@

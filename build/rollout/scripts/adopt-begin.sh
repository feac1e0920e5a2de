#!/bin/sh
# The start of a script that changes packages. It may be cut off anywhere and run again.

set -eu
export DEBIAN_FRONTEND=noninteractive LC_ALL=C.UTF-8
. ./lock.sh
apt() { apt-get --yes --quiet --no-install-recommends -o DPkg::Lock::Timeout=300 -o Dpkg::Use-Pty=0 -o Dpkg::Options::=--force-confold "$@" 9>&-; }
status_of() { dpkg-query --show --showformat '${db:Status-Status}' "$1" 2>/dev/null || :; }
# What an earlier run or a power cut has left half-done.
dpkg --configure -a >/dev/null 2>&1 9>&- || :

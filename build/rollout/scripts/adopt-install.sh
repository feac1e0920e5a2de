#!/bin/sh
# Installs the package that was sent. Arguments: its SHA-256 and its version.

. ./adopt-begin.sh
package=/var/cache/clusteros/$1 version=$2
is_current() { [ "$(dpkg-query --show --showformat '${db:Status-Status} ${Version}' clusteros-node 2>/dev/null)" = "installed $version" ]; }
# Another rollout had the lock first.
[ -e "$package" ] || ! is_current || exit 0
absent=
for name in $(dpkg-deb --field "$package" Depends | tr , ' '); do
  [ "$(status_of "$name")" = installed ] || absent="$absent $name"
done
# What comes over a network comes first: without one the machine stays as it is. apt refuses this after an earlier run was
# cut off.
case $(status_of clusteros-node) in '' | installed) ;; *) absent= ;; esac
[ -z "$absent" ] || apt install --download-only $absent
# Ours first: it keeps the services of the others from starting on their own.
dpkg --unpack "$package" 9>&-
apt install --fix-broken
is_current
rm -f /var/cache/clusteros/*
rmdir /var/cache/clusteros
# This waits for the restart. What the old agent wrote must not be taken for the state of the new one.
systemctl start node-agent.service 9>&- || :
rm -f /run/clusteros/status.json
left=240
until [ -e /run/clusteros/status.json ]; do
  left=$((left - 1))
  [ "$left" -gt 0 ] || { systemctl status --no-pager --lines=10 node-agent.service; exit 1; }
  sleep 0.5
done

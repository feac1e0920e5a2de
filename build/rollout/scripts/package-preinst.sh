#!/bin/sh
# Records what the machine has, masks units and diverts files.
# shellcheck disable=SC2043 # the placeholders are lists

set -eu
case $1 in install | upgrade) ;; *) exit 0 ;; esac
mkdir -p -m 0700 /var/lib/clusteros-node
mkdir -p /usr/local/bin
# Removal takes away only packages that came later.
[ -e /var/lib/clusteros-node/packages ] || {
  dpkg-query --show --showformat '${db:Status-Status} ${binary:Package}\n' | sed -n 's/^installed //p' >/var/lib/clusteros-node/packages.new
  mv /var/lib/clusteros-node/packages.new /var/lib/clusteros-node/packages
}
touch /var/lib/clusteros-node/masked
# Before the packages come that would start them.
for unit in @MASKED@; do
  grep -qxF "$unit" /var/lib/clusteros-node/masked || {
    # The machine has its own.
    ! systemctl cat "$unit" >/dev/null 2>&1 || continue
    echo "$unit" >>/var/lib/clusteros-node/masked
  }
  ln -sfn /dev/null "/etc/systemd/system/$unit"
done
for file in @SHARED@; do
  dpkg-divert --quiet --package clusteros-node --rename --divert "$file.before-clusteros" --add "$file"
done

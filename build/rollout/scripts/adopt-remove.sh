#!/bin/sh
# Leaves the cluster and removes the package. Arguments: how long jobs may go on, and `keep` or `purge`.

. ./adopt-begin.sh
wait=$1 purge=$2
state=/var/lib/clusteros
[ -n "$(status_of clusteros-node)" ] || exit 127
if [ -e $state/cluster.key ]; then
  node-agent leave --yes --wait "$wait" 9>&- || echo 'clusteros: it is removed without having left its cluster' >&2
fi
# Once, also when this is repeated.
if [ -e $state ] && [ "$purge" = keep ] && [ ! -e /var/lib/clusteros-node/aside ]; then
  aside=$state.removed-$(date +%Y%m%d-%H%M%S)
  rm -rf $state.removing
  cp -a $state $state.removing
  mv $state.removing "$aside"
  echo "$aside" >/var/lib/clusteros-node/aside
fi
# The reset deletes all that k3s has. Volumes may be large: they stay on their file system.
for data in /var/lib/rancher/k3s /var/lib/rancher/k3s.old; do
  [ "$purge" = keep ] && [ -e $data/clusteros-membership ] && [ -d $data/storage ] || continue
  ! mountpoint -q $data/storage || { echo "the volumes of pods are mounted: umount $data/storage" >&2; exit 1; }
  mv -T $data/storage $data-volumes.removed-$(date +%Y%m%d-%H%M%S)
done
if systemctl --quiet is-active node-agent.service; then
  node-agent reset --yes --wait 0 9>&-
  left=360
  while [ -e $state/reset.json ]; do
    left=$((left - 1))
    [ "$left" -gt 0 ] || { echo 'node-agent did not finish its reset within three minutes' >&2; exit 1; }
    sleep 0.5
  done
  systemctl disable --now node-agent.service 9>&-
fi
systemctl stop run-clusteros-receipts.mount 2>/dev/null 9>&- || :
rm -rf $state /run/clusteros
kept=$(cat /var/lib/clusteros-node/aside 2>/dev/null || :)
unneeded() {
  apt -o APT::AutoRemove::RecommendsImportant=false -o APT::AutoRemove::SuggestsImportant=false \
    --simulate --auto-remove purge "$@" | sed -n 's/^Purg \([^ :]*\).*/\1/p' | sort -u
}
# Only what ours alone needs goes: not what was there before, nor what the operator's later installations have left.
{ sed 's/:.*//' /var/lib/clusteros-node/packages 2>/dev/null || :; unneeded; } | sort -u >/run/clusteros-before
going=$(unneeded clusteros-node | comm -23 - /run/clusteros-before)
apt purge $going
rm -f /run/clusteros-before
rmdir /etc/userdb 2>/dev/null || :
[ "$purge" = keep ] || rm -rf $state.removed-* /var/lib/rancher/*-volumes.removed-*
printf '\036kept\n%s\n\036volumes\n' "$kept"
ls -d /var/lib/rancher/*-volumes.removed-* 2>/dev/null || :

/** What changes a machine that is adopted or given back. Each may be cut off anywhere and run again. Pure. */
import { ONE_CHANGE, type RemoteProgram, SENT } from '../remote-program.ts';
import { APT } from './examine.ts';
import { KEPT, PACKAGE } from './package-scripts.ts';

const BEGIN = `
set -eu
export DEBIAN_FRONTEND=noninteractive LC_ALL=C.UTF-8
${ONE_CHANGE}
apt() { ${APT} "$@" 9>&-; }
status_of() { dpkg-query --show --showformat '\${db:Status-Status}' "$1" 2>/dev/null || :; }
# What an earlier run or a power cut has left half-done.
dpkg --configure -a >/dev/null 2>&1 9>&- || :
`;

const INSTALL = `${BEGIN}
package=${SENT}/$1 version=$2
is_current() { [ "$(dpkg-query --show --showformat '\${db:Status-Status} \${Version}' ${PACKAGE} 2>/dev/null)" = "installed $version" ]; }
# Another rollout had the lock first.
[ -e "$package" ] || ! is_current || exit 0
absent=
for name in $(dpkg-deb --field "$package" Depends | tr , ' '); do
  [ "$(status_of "$name")" = installed ] || absent="$absent $name"
done
# What comes over a network comes first: without one the machine stays as it is. apt refuses this after an earlier run was
# cut off.
case $(status_of ${PACKAGE}) in '' | installed) ;; *) absent= ;; esac
[ -z "$absent" ] || apt install --download-only $absent
# Ours first: it keeps the services of the others from starting on their own.
dpkg --unpack "$package" 9>&-
apt install --fix-broken
is_current
rm -f ${SENT}/*
rmdir ${SENT}
# This waits for the restart. What the old agent wrote must not be taken for the state of the new one.
systemctl start node-agent.service 9>&- || :
rm -f /run/clusteros/status.json
left=240
until [ -e /run/clusteros/status.json ]; do
  left=$((left - 1))
  [ "$left" -gt 0 ] || { systemctl status --no-pager --lines=10 node-agent.service; exit 1; }
  sleep 0.5
done
`;

/** @param sha256 of the package that was sent */
export function installing(sha256: string, version: string): RemoteProgram {
  return { script: INSTALL, args: [sha256, version], whenAlone: 'finish' };
}

const RANCHER = '/var/lib/rancher';

const REMOVE = `${BEGIN}
wait=$1 purge=$2
state=/var/lib/clusteros
[ -n "$(status_of ${PACKAGE})" ] || exit 127
if [ -e $state/cluster.key ]; then
  node-agent leave --yes --wait "$wait" 9>&- || echo 'clusteros: it is removed without having left its cluster' >&2
fi
# Once, also when this is repeated.
if [ -e $state ] && [ "$purge" = keep ] && [ ! -e ${KEPT}/aside ]; then
  aside=$state.removed-$(date +%Y%m%d-%H%M%S)
  rm -rf $state.removing
  cp -a $state $state.removing
  mv $state.removing "$aside"
  echo "$aside" >${KEPT}/aside
fi
# The reset deletes all that k3s has. Volumes may be large: they stay on their file system.
for data in ${RANCHER}/k3s ${RANCHER}/k3s.old; do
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
rm -rf $state /run/clusteros
kept=$(cat ${KEPT}/aside 2>/dev/null || :)
unneeded() {
  apt -o APT::AutoRemove::RecommendsImportant=false -o APT::AutoRemove::SuggestsImportant=false \\
    --simulate --auto-remove purge "$@" | sed -n 's/^Purg \\([^ :]*\\).*/\\1/p' | sort -u
}
# Only what ours alone needs goes: not what was there before, nor what the operator's later installations have left.
{ sed 's/:.*//' ${KEPT}/packages 2>/dev/null || :; unneeded; } | sort -u >/run/clusteros-before
going=$(unneeded ${PACKAGE} | comm -23 - /run/clusteros-before)
apt purge $going
rm -f /run/clusteros-before
rmdir /etc/userdb 2>/dev/null || :
[ "$purge" = keep ] || rm -rf $state.removed-* ${RANCHER}/*-volumes.removed-*
printf '\\036kept\\n%s\\n\\036volumes\\n' "$kept"
ls -d ${RANCHER}/*-volumes.removed-* 2>/dev/null || :
`;

/**
 * @param wait how long jobs may go on, as `node-agent leave --wait` has it
 * @param purge delete what the node knew, too
 */
export function removing(wait: string, purge: boolean): RemoteProgram {
  return { script: REMOVE, args: [wait, purge ? 'purge' : 'keep'], whenAlone: 'finish' };
}

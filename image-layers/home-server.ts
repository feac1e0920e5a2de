/** The node that has the files of the shared home directories. Part of the layer `home`. */

import * as path from 'node:path';
import { BACKUP_MARK, HOME_STORE, SHARED_HOMES } from '../agent/base/config/home.ts';
import { ACCOUNT_IDS } from '../agent/base/records/records.ts';
import type { LayerFile } from './layer.ts';

/** Where the scripts tell each other and the agent what they found. */
export const HOME_RUN = '/run/clusteros/home';
/** For root only. An operator may mount a disk here. */
const DISK = path.dirname(HOME_STORE);
const SERVED = `${DISK}/served`;
/** Of the project quota that limits all home directories together. */
const PROJECT = 2049;

/**
 * The agent starts these units, and they do not stop with it: jobs go on. None has ExecStartPre=: on a busy machine that
 * takes longer than the agent waits, which then begins again.
 */
export function homeUnit(name: string, description: string, service: string, unit = ''): LayerFile {
  return {
    path: `/etc/systemd/system/clusteros-${name}.service`,
    mode: 0o644,
    text: `[Unit]
Description=Cluster-OS ${description}
${unit}StartLimitIntervalSec=0

[Service]
# Written by the agent before it starts the unit.
EnvironmentFile=/run/clusteros/units/${name}.env
${service}
# As the agent: jobs and logins wait for it.
CPUWeight=500
Restart=no
`,
  };
}

function homeScript(name: string, text: string): LayerFile {
  return { path: `/usr/lib/clusteros/${name}`, mode: 0o755, text: `#!/bin/sh\n${text}` };
}

const NFS: readonly LayerFile[] = [
  homeUnit(
    'node-home-server',
    'server of home directories (NFS)',
    `ExecStart=/usr/lib/clusteros/serve-homes $ARGUMENTS
ExecStop=-/usr/sbin/rpc.nfsd 0
ExecStopPost=-/usr/sbin/rpc.nfsd 0
# Left alone it would fill the journal with "pipe read failed" (2.8.3).
ExecStopPost=-systemctl stop --no-block nfsdcld.service`,
    'Requires=proc-fs-nfsd.mount\nAfter=proc-fs-nfsd.mount\n',
  ),
  homeScript(
    'serve-homes',
    `# Runs the server of NFS: serve-homes ADDRESS
set -eu
until [ -e ${HOME_RUN}/exported ]; do sleep 1; done
# It remembers the clients over a restart, so that their locks and open files survive it.
systemctl restart nfsdcld.service
# Before nfsd, which would otherwise tell returning clients that their files are gone.
rpc.mountd --no-nfs-version 2 --no-nfs-version 3
# Version 4 has one port. After a restart nobody opens a file until all clients are back, or the grace time is over.
rpc.nfsd --no-nfs-version 3 --lease-time 45 --grace-time 45 --host "$1" 16
exec pidwait --exact --uid 0 rpc.mountd
`,
  ),
  homeScript(
    'export-homes',
    `# Says who may use the home directories: export-homes rw|ro. Root of HOME_READER copies them.
set -eu
options=$1,sync,no_subtree_check,fsid=0
mkdir -p /etc/exports.d
echo "${HOME_STORE} \${HOME_READER:+$HOME_READER($options,no_root_squash)} $HOME_RANGE($options,root_squash)" \\
  >/etc/exports.d/clusteros.exports
exec exportfs -r
`,
  ),
];

const STORE: readonly LayerFile[] = [
  homeUnit(
    'node-home-store',
    'files of the shared home directories',
    `ExecStart=/usr/lib/clusteros/keep-homes
ExecStopPost=rm -f ${HOME_RUN}/exported`,
    `RequiresMountsFor=${DISK}\n`,
  ),
  homeScript(
    'make-home-store',
    `# The folder with all home directories, whole or not at all.
set -eu
mkdir -p ${HOME_RUN} ${DISK}
chmod 0700 ${DISK}
[ ! -d ${HOME_STORE} ] || exit 0
if ! grep -q ' ${SHARED_HOMES} ' /proc/self/mounts && [ -n "$(ls ${SHARED_HOMES} 2>/dev/null)" ]; then
  echo '${SHARED_HOMES} has home directories that would be hidden: mv -T ${SHARED_HOMES} ${HOME_STORE}' >&2
  exit 1
fi
new=${HOME_STORE}.new
[ -d $new ] || btrfs subvolume create $new 2>/dev/null || mkdir $new
chattr +P -p ${PROJECT} $new 2>/dev/null || true
mv -T $new ${HOME_STORE}
`,
  ),
  homeScript(
    'keep-homes',
    `# Follows the accounts, and looks after the disk each minute. HOME_STEP is the part of this node in a move.
set -eu
/usr/lib/clusteros/make-home-store
/usr/lib/clusteros/export-homes "$HOME_ACCESS"
: >${HOME_RUN}/exported
cd ${HOME_STORE}
if [ "$HOME_ACCESS" = ro ] || [ "$HOME_STEP" = freeze ]; then
  : >${HOME_RUN}/frozen
  [ "$HOME_STEP" != freeze ] || /usr/lib/clusteros/freeze-homes
  exec sleep infinity
fi
if [ -e ${HOME_RUN}/frozen ]; then
  # A move was cancelled.
  timeout --signal=KILL 30 env --chdir=${SHARED_HOMES} mount -o remount,bind,rw ${SHARED_HOMES} || true
  rm ${HOME_RUN}/frozen
fi
# From now on these files may be newer than every other copy.
: >${SERVED}
sync -f ${DISK}
# It tells a copy of these home directories from other files.
[ -s .id ] || cat /proc/sys/kernel/random/uuid >.id
[ -e ${BACKUP_MARK} ] || : >${BACKUP_MARK}
[ "$HOME_STEP" != offer ] || echo "$HOME_REVISION done" >${HOME_RUN}/step
seen=${HOME_RUN}/accounts-seen
touch --date=@0 $seen
round=0
while :; do
  if [ /etc/userdb -nt $seen ] || [ /etc/userdb -ot $seen ] || { [ $round = 0 ] && [ -n "\${failed:-}" ]; }; then
    touch --reference=/etc/userdb $seen
    /usr/lib/clusteros/make-homes && failed= || failed=yes
  fi
  [ $round != 0 ] || /usr/lib/clusteros/check-homes || true
  round=$(((round + 1) % 30))
  sleep 2
done
`,
  ),
  homeScript(
    'make-homes',
    `# A quota for each account, and a home directory. One that is there stays as it is, whoever it belongs to.
set -eu
umask 077
cd ${HOME_STORE}
# The server remembers the groups of each account.
exportfs -f
accounts=$(getent passwd | awk -F: '$6 == "${SHARED_HOMES}/" $1 { print $1 }')
device=$(findmnt --noheadings --first-only --nofsroot --output SOURCE --target .)
quotaon --user --project "$device" 2>/dev/null || true
if for name in $accounts; do echo "$name 0 $HOME_QUOTA_KIB 0 0"; done | setquota --batch "$device"; then
  rm -f ${HOME_RUN}/no-quota
else
  : >${HOME_RUN}/no-quota
fi
for name in $accounts; do
  [ ! -e "$name" ] || continue
  rm -rf ".new-$name"
  cp -rT /etc/skel ".new-$name"
  chown -R "$name:" ".new-$name"
  mv -T ".new-$name" "$name"
done
`,
  ),
];

const DISK_CARE: readonly LayerFile[] = [
  homeScript(
    'enable-quotas',
    `# For mount-state: enable-quotas DEVICE. ext4 gets them only while it is not mounted.
set -eu
case $(tune2fs -l "$1") in *'Project quota inode'*) exit 0 ;; esac
# A kernel without it could not mount the result.
modprobe quota_v2
exec tune2fs -Q usrquota,prjquota "$1"
`,
  ),
  homeScript(
    'check-homes',
    `# Limits all home directories together, takes the snapshots that are due, and reports to the agent.
set -eu
cd ${HOME_STORE}
# etcd has the same disk: a quarter of it stays free, at most 4 GiB and 100,000 files.
if ! mountpoint -q ${DISK}; then
  device=$(findmnt --noheadings --first-only --nofsroot --output SOURCE --target .)
  limits=$(repquota --project --no-names --output=csv "$device" 2>/dev/null |
    awk -F, -v disk="$(stat --file-system --format='%S %b %a %c %d' ${DISK})" '
      function limit(used, free, all, most) {
        used += free - (all / 4 < most ? all / 4 : most)
        return used < 1 ? 1 : used
      }
      $1 == "#${PROJECT}" {
        split(disk, d, " ")
        printf "0 %.0f 0 %.0f", limit($4, d[3] * d[1] / 1024, d[2] * d[1] / 1024, 4194304), limit($8, d[5], d[4], 100000)
      }')
  [ -z "$limits" ] || setquota --project ${PROJECT} $limits "$device"
fi

# snapshot KIND TIME HOW_MANY
snapshot() {
  [ ! -e ".snapshots/$1-$2" ] || return 0
  mkdir -p .snapshots
  # The oldest first: on a full disk that makes room.
  printf '%s\\n' ".snapshots/$1-"* | head -n "-$(($3 - 1))" | xargs -r btrfs subvolume delete
  btrfs subvolume snapshot -r . ".snapshots/$1-$2"
}
failed=false
if [ "$(stat --file-system --format=%T .)" = btrfs ]; then
  snapshot hourly "$(date --utc +%FT%H)" 24 || failed=true
  snapshot daily "$(date --utc +%F)" 7 || failed=true
fi

printf '{"freeBytes":%s,"backupSeconds":%s,"snapshotFailed":%s}\\n' "$(($(stat --file-system --format='%a * %S' .)))" \\
  "$(stat --format=%Y ${BACKUP_MARK} || echo 0)" $failed >${HOME_RUN}/disk.new
mv ${HOME_RUN}/disk.new ${HOME_RUN}/disk.json
`,
  ),
];

/** See agent/workloads/home/move.ts. */
const MOVE: readonly LayerFile[] = [
  homeScript(
    'freeze-homes',
    `# Makes the home directories read-only, as soon as nobody has a file open for writing.
set -eu
until [ -e ${HOME_RUN}/ready ]; do sleep 2; done
cd ${SHARED_HOMES}
# A program of an account with its own mounts would keep a writable one.
is_apart() {
  ps -e -o uid=,mntns= | awk -v ours="$(ps -o mntns= $$)" '$1 >= ${ACCOUNT_IDS.first} && $1 <= ${ACCOUNT_IDS.last} && $2 + 0 && $2 != ours + 0' | grep -q .
}
while grep -qs 'type: open, access: .w' /proc/fs/nfsd/clients/*/states || is_apart ||
  ! mount -o remount,bind,ro ${SHARED_HOMES} 2>/dev/null; do
  sleep 2
done
/usr/lib/clusteros/export-homes ro
echo "$HOME_REVISION done" >${HOME_RUN}/step
`,
  ),
  homeUnit(
    'node-home-copy',
    'copy of the shared home directories',
    `PrivateMounts=yes
ExecStart=/usr/lib/clusteros/copy-homes`,
    `RequiresMountsFor=${DISK}\n`,
  ),
  homeScript(
    'copy-homes',
    `# Copies the home directories from HOME_SOURCE to this node, and tells the agent how it ended.
set -u
from=${HOME_RUN}/copy/source
copy() {
  /usr/lib/clusteros/make-home-store || return
  mkdir -p -m 0700 "\${from%/*}" $from || return
  # Without the cache of the usual mount. No user can lead root to a file of this node by a link.
  mount -t nfs4 -o vers=4.2,ro,nosharecache,nosuid,nodev "$HOME_SOURCE" $from || return
  mount -o remount,bind,ro,nosuid,nodev,nosymfollow $from || return
  if [ -n "$(ls ${HOME_STORE})" ] && { [ -e ${SERVED} ] || ! cmp -s $from/.id ${HOME_STORE}/.id; }; then
    echo '${HOME_STORE} holds other files, or those that this node once served: move them away'
    return 1
  fi
  rm -f ${SERVED}
  if [ "$HOME_STEP" = copy ]; then
    # Root has no quota, and a full disk would stop etcd.
    need=$(($(size $from) - $(size ${HOME_STORE}) + 256))
    free=$(($(stat --file-system --format='%a * %S / 1048576' ${DISK})))
    [ $need -le $free ] || { echo "the copy needs $need MiB, and $free MiB are free"; return 1; }
  fi
  cp $from/.id ${HOME_STORE}/.id || return
  rsync --archive --hard-links --sparse --numeric-ids --modify-window=-1 --delete --exclude=/.snapshots \\
    --xattrs --filter='-x system.*' $from/ ${HOME_STORE}/
  # During the first copy, files change and vanish.
  case $HOME_STEP-$? in *-0 | copy-23 | copy-24) sync -f ${HOME_STORE} ;; *) return 1 ;; esac
}
size() { du -sm --exclude="$1/.snapshots" "$1" 2>/dev/null | cut -f1; }
if said=$(copy 2>&1); then result=done; else result="failed $(printf %s "$said" | head -c 500)"; fi
printf '%s\\n' "$HOME_REVISION $result" >${HOME_RUN}/step
exec sleep infinity
`,
  ),
];

export const HOME_SERVER_FILES: readonly LayerFile[] = [...NFS, ...STORE, ...DISK_CARE, ...MOVE];

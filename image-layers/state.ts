/**
 * What outlives an image. A disk has two places for a root file system and a partition for the node's state; an image
 * brings one root, and the first start makes the rest (repart.d(5)). Part of the layer `base`.
 */
import * as path from 'node:path';
import type { LayerFile } from './layer.ts';

/** Where the node agent and its engines keep all they have; a container's only volume. */
export const AGENT_STATE = '/var/lib/clusteros';

/** Folders of the state partition, each mounted over its place on the root. Their last names differ. */
export const KEPT_FOLDERS: readonly string[] = [
  AGENT_STATE,
  // The accounts of the cluster.
  '/etc/userdb',
  '/home',
  // What cloud-init has already done, and the seed that did it.
  '/var/lib/cloud',
  '/var/lib/rancher',
  '/var/log/journal',
  // Scripts and credentials of running jobs.
  '/var/spool/slurmd',
];

/** Lines of these belong to the people of the machine, and the others to its image. */
const ACCOUNTS = ['passwd', 'shadow', 'group', 'gshadow', 'subuid', 'subgid'];
/** Below /etc: what makes a machine the one that others know. */
const KEPT_FILES = [
  'ssh/ssh_host_ed25519_key',
  'ssh/ssh_host_ed25519_key.pub',
  'hostname',
  'timezone',
  'localtime',
  'sudoers.d/90-cloud-init-users',
];

/** On the root of an image until it has started once to its end. */
const NEW_ROOT = '/etc/clusteros/new-root';

/** Where the state partition itself is mounted, for root only. */
export const STATE_MOUNT = '/run/clusteros/state';
/** For mount(8): the folders and their places. */
const STATE_TABLE = '/usr/lib/clusteros/state.fstab';
const IDENTITY = `${STATE_MOUNT}/identity.tar`;

const MIB = 1024 ** 2;
/** The smallest state partition: the usual etcd, a journal and some jobs. */
const SMALLEST_STATE = 1024 * MIB;
/** What starts the machine, before the roots, and the backup of the partition table behind everything. */
const BESIDES = 67 * MIB;

/** Bytes of the smallest disk for two roots of this size. */
export function smallestDisk(rootBytes: number): number {
  return BESIDES + 2 * rootBytes + SMALLEST_STATE;
}

const ROOT_A = '/etc/repart.d/10-root-a.conf';

/** How the first start divides the rest of our disks. @param rootBytes of each of the two places for a root */
export function repartFiles(rootBytes: number): LayerFile[] {
  const root = (place: string) =>
    `[Partition]\nType=root\nLabel=root-${place}\nSizeMinBytes=${rootBytes}\nSizeMaxBytes=${rootBytes}\n`;
  const state = `[Partition]\nType=linux-generic\nLabel=state\nFormat=ext4\nSizeMinBytes=${SMALLEST_STATE}\n`;
  return [
    { path: ROOT_A, mode: 0o644, text: root('a') },
    { path: '/etc/repart.d/20-root-b.conf', mode: 0o644, text: root('b') },
    { path: '/etc/repart.d/30-state.conf', mode: 0o644, text: state },
  ];
}

export const STATE_FILES: readonly LayerFile[] = [
  { path: NEW_ROOT, mode: 0o644, text: 'This root has not started yet.\n' },
  // On a disk that is not ours, such as Packer's, the root takes all of it.
  { path: ROOT_A, mode: 0o644, text: '[Partition]\nType=root\n' },
  {
    path: '/usr/lib/clusteros/mount-state',
    mode: 0o755,
    text: `#!/bin/sh
# Mounts what outlives the image: folders of the state partition, each over its place on the root.
set -eu
state=${STATE_MOUNT}
tell() {
  echo "clusteros: $1" >&2
  mkdir -p /run/issue.d
  echo "$1" >/run/issue.d/70-clusteros-disk.issue
}
# On the disk of the root: another disk here may hold a Cluster-OS too. The fifth partition, behind those of the image and
# the next root. Not by PARTNAME in its uevent: the kernel learns the names only when it reads the table itself.
device=
for part in "/sys/dev/block/$(mountpoint -d /)"/../*/partition; do
  [ -r "$part" ] && read -r number <"$part" && [ "$number" = 5 ] || continue
  while IFS='=' read -r key value; do [ "$key" != DEVNAME ] || device=/dev/$value; done <"\${part%partition}uevent"
  [ "$(blkid -p -o value -s PART_ENTRY_NAME "$device")" = state ] || device=
done
if [ -z "$device" ]; then
  tell 'This disk has no partition for the state of the node: the next image replaces all that it knows. Install again.'
  exit 0
fi
# Without its state the agent does not start: it would be another node.
trap '[ $? = 0 ] || tell "The state of this node cannot be used. Start from the installation medium, and run: e2fsck $device"' EXIT
# Nobody answers questions in a closet: what cannot be repaired safely is repaired as well as it goes.
fsck.ext4 -p "$device" || [ $? -lt 4 ] || fsck.ext4 -y "$device" || [ $? -lt 4 ]
# Of the layer home.
[ ! -x /usr/lib/clusteros/enable-quotas ] || /usr/lib/clusteros/enable-quotas "$device" || true
mkdir -p -m 0700 "$state"
mount -t ext4 -o errors=remount-ro "$device" "$state"
/usr/lib/systemd/systemd-growfs "$state" || true

# What the image or the installer has put there comes along, whole or not at all.
missing=
for place in ${KEPT_FOLDERS.join(' ')}; do
  [ -d "$place" ] || mkdir -p "$place"
  [ -d "$state/\${place##*/}" ] || missing="$missing $place"
done
if [ -n "$missing" ]; then
  rm -rf "$state/new"
  mkdir "$state/new"
  cp -a $missing "$state/new"
  sync -f "$state"
  mv "$state/new"/* "$state"
fi
mount --all --fstab ${STATE_TABLE}

# The root of another image: this machine becomes again who it was. Everything reads its id as it starts, so it starts
# once more.
[ -e ${NEW_ROOT} ] && [ -e ${IDENTITY} ] || exit 0
/usr/lib/clusteros/restore-identity
# The console may be a serial port that this machine lacks.
echo 'clusteros: this root is new, and the machine is known: restarting as the node that it was' >/dev/console || true
sync
systemctl reboot --force --force
`,
  },
  {
    path: STATE_TABLE,
    mode: 0o644,
    text: KEPT_FOLDERS.map((place) => `${STATE_MOUNT}/${path.basename(place)} ${place} none bind\n`).join(''),
  },
  {
    path: '/usr/lib/clusteros/keep-identity',
    mode: 0o755,
    text: `#!/bin/sh
# Copies to the state partition what makes this machine and its people known, for the root of another image.
set -eu
umask 077
kept=${IDENTITY}
tar --create --file "$kept.new" --directory /etc --ignore-failed-read --warning=no-failed-read \\
  machine-id ${[...ACCOUNTS, ...KEPT_FILES].join(' ')}
sync -d "$kept.new"
mv "$kept.new" "$kept"
sync -f "$kept"
rm -f ${NEW_ROOT}
`,
  },
  {
    path: '/usr/lib/clusteros/restore-identity',
    mode: 0o755,
    text: `#!/bin/sh
# What keep-identity has copied, on the root of another image. Accounts and groups are added to those of the image.
set -eu
old=$(mktemp -d)
trap 'rm -rf "$old"' EXIT
tar --extract --file ${IDENTITY} --directory "$old"
cd "$old"
for name in $(awk -F: '$3 >= 1000 && $3 < 60000 { print $1 }' passwd group | sort -u); do
  for file in ${ACCOUNTS.join(' ')}; do
    grep -q "^$name:" "/etc/$file" || grep "^$name:" "$file" >>"/etc/$file" || true
  done
done
# Who is in which group: one that this image lacks is left out.
while IFS=: read -r group _ _ names; do
  for name in $(echo "$names" | tr , ' '); do usermod --append --groups "$group" "$name" || true; done
done <group
for file in ${KEPT_FILES.join(' ')}; do
  [ ! -e "$file" ] && [ ! -L "$file" ] || cp -a "$file" "/etc/$file"
done
# systemd has mounted one for this start over it (machine-id(5)).
! mountpoint -q /etc/machine-id || umount /etc/machine-id
cat machine-id >/etc/machine-id
rm ${NEW_ROOT}
`,
  },
  {
    path: '/etc/systemd/system/systemd-repart.service.d/50-clusteros.conf',
    mode: 0o644,
    text: `[Unit]
DefaultDependencies=no
# To make a file system it needs a loop device, or a place for a copy as large as the partition.
After=systemd-udevd.service systemd-remount-fs.service
`,
  },
  {
    path: '/etc/systemd/system/clusteros-state.service',
    mode: 0o644,
    text: `[Unit]
Description=Mount what outlives the image
ConditionVirtualization=!container
DefaultDependencies=no
After=systemd-repart.service systemd-remount-fs.service
Before=local-fs.target systemd-journal-flush.service systemd-tmpfiles-setup.service
Before=clusteros-seed.service shutdown.target
Conflicts=shutdown.target

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/usr/lib/clusteros/mount-state

[Install]
WantedBy=local-fs.target
`,
  },
  {
    path: '/etc/systemd/system/node-agent.service.d/state.conf',
    mode: 0o644,
    text: '[Unit]\n# Without its state it would be another node.\nRequires=clusteros-state.service\n',
  },
  {
    path: '/etc/systemd/system/clusteros-keep-identity.service',
    mode: 0o644,
    text: `[Unit]
Description=Keep the identity of this machine for the next image
ConditionPathIsMountPoint=${STATE_MOUNT}
After=clusteros-ssh-host-key.service node-agent.service

[Service]
Type=oneshot
ExecStart=/usr/lib/clusteros/keep-identity

[Install]
WantedBy=multi-user.target
`,
  },
  {
    path: '/etc/systemd/system/clusteros-keep-identity.path',
    mode: 0o644,
    text: `[Unit]
Description=Watch the accounts of this machine

[Path]
PathChanged=/etc/shadow
PathChanged=/etc/group
PathChanged=/etc/hostname

[Install]
WantedBy=multi-user.target
`,
  },
];

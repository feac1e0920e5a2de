import {
  CLOUD_CONDITIONS,
  CLOUD_SEED,
  FOLLOW_USER_DATA,
  USER_DATA_APPLIED,
} from '../firstboot/cloud-config.ts';
import type { LayerFile } from './layer.ts';
import { MOUNT_SEED } from './mount-seed.ts';

/** What happens once, on the machine itself: its host key, its name, its seed. Part of the layer `base`. */
export const FIRST_BOOT_FILES: readonly LayerFile[] = [
  {
    path: '/usr/lib/clusteros/make-ssh-host-key',
    mode: 0o755,
    text: `#!/bin/sh
# Makes the SSH host key on first boot, whole or not at all: a power cut must not leave half a key behind.
set -eu
key=/etc/ssh/ssh_host_ed25519_key
[ -s "$key.pub" ] && ssh-keygen -y -f "$key" >/dev/null 2>&1 && exit 0
work=$(mktemp -d /etc/ssh/.host-key.XXXXXX)
trap 'rm -rf "$work"' EXIT
# A machine that was installed by SSH keeps the key that it had.
before=/var/lib/clusteros/ssh-host-key
if [ -s $before ] && ssh-keygen -y -f $before >"$work/key.pub"; then
  cp $before "$work/key"
else
  ssh-keygen -q -t ed25519 -N '' -C '' -f "$work/key"
fi
sync -d "$work/key" "$work/key.pub"
mv "$work/key.pub" "$key.pub"
mv "$work/key" "$key"
sync -f /etc/ssh
rm -f $before
`,
  },
  {
    path: '/etc/systemd/system/clusteros-ssh-host-key.service',
    mode: 0o644,
    text: `[Unit]
Description=Create the SSH host key of this machine
# Not before ssh.socket: sockets start before basic.target, and this service after it.
Before=ssh.service sshd.service
After=systemd-random-seed.service

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/usr/lib/clusteros/make-ssh-host-key

[Install]
WantedBy=multi-user.target
`,
  },
  {
    // Also where ssh.socket starts sshd, as on Ubuntu: the first connection waits for the key.
    path: '/etc/systemd/system/ssh.service.d/50-clusteros-host-key.conf',
    mode: 0o644,
    text: '[Unit]\nWants=clusteros-ssh-host-key.service\nAfter=clusteros-ssh-host-key.service\n',
  },
  {
    path: '/usr/lib/clusteros/name-node',
    mode: 0o755,
    text: `#!/bin/sh
# Names a machine without a name: node- and six digits derived from its machine-id.
set -eu
name=node-$(sha256sum /etc/machine-id | cut -c1-6)
echo "$name" >/etc/.hostname.new
sync -d /etc/.hostname.new
mv /etc/.hostname.new /etc/hostname
hostname "$name"
`,
  },
  {
    path: '/etc/systemd/system/clusteros-name-node.service',
    mode: 0o644,
    text: `[Unit]
Description=Name this machine
DefaultDependencies=no
# A name in the seed comes first: clusteros-user-data.service or cloud-init writes /etc/hostname.
ConditionPathExists=!/etc/hostname
After=systemd-remount-fs.service clusteros-user-data.service
After=cloud-init-local.service cloud-init.service cloud-init-network.service
Before=sysinit.target shutdown.target
Conflicts=shutdown.target

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/usr/lib/clusteros/name-node

[Install]
WantedBy=sysinit.target
`,
  },
  MOUNT_SEED,
  {
    path: '/usr/lib/clusteros/admit-user-data',
    mode: 0o755,
    text: `#!/bin/sh
# What cloud-init may read of the seed: a copy, made once a boot, so that nothing is judged that is then another. What
# cloud-init reads makes whoever wrote it root. A machine takes it from the first seed; later ones bring key, token and
# settings, which the agent judges, unless the image's definition says otherwise (seed.user_data).
set -eu
umask 077
seed=/run/clusteros/seed
own=${CLOUD_SEED}
ignored=/run/clusteros/user-data-ignored
taken=/var/lib/cloud/clusteros-user-data
[ ! -e "$own" ] || exit 0
# Letters may be large or small, as on FAT; the exact name comes first.
in_seed() { find "$seed" -maxdepth 1 -type f -iname "$1" | LC_ALL=C sort -r | head -n 1; }
# Editors of Windows save UTF-8 with a byte order mark, or UTF-16. cloud-init reads neither.
in_utf8() {
  case $(head -c 3 "$1" | od -An -tx1 | tr -d ' \\n') in
  efbbbf) tail -c +4 "$1" ;;
  fffe* | feff*) iconv -f UTF-16 -t UTF-8 "$1" ;;
  00*) iconv -f UTF-16BE -t UTF-8 "$1" ;;
  ??00*) iconv -f UTF-16LE -t UTF-8 "$1" ;;
  *) cat "$1" ;;
  esac
}
[ -d "$seed" ] && [ -n "$(in_seed meta-data)" ] && [ -n "$(in_seed user-data)" ] || exit 0
rm -rf "$own.new"
mkdir "$own.new"
cd "$own.new"
for name in meta-data network-config user-data vendor-data; do
  file=$(in_seed "$name")
  [ -z "$file" ] || in_utf8 "$file" >"$name" || cp "$file" "$name"
done
digest=$(sha256sum -- * | sha256sum | cut -d ' ' -f 1)
before=$(cat "$taken" 2>/dev/null) || before=
# Without a record: it is new while it has neither started to its end nor a cluster.
if [ -z "$before" ] && [ -e /etc/ssh/ssh_host_ed25519_key ] && [ -e /var/lib/clusteros/cluster.key ]; then before=none; fi
case $before in
'' | "$digest") ;;
*)
  [ -e ${FOLLOW_USER_DATA} ] || {
    rm -rf "$own.new"
    echo 'only the first seed of a machine may set its user-data; to apply this one too: sudo touch ${FOLLOW_USER_DATA}, then restart' >$ignored
    exit 0
  }
  ;;
esac
[ "$before" = "$digest" ] || {
  mkdir -p -m 0755 "\${taken%/*}"
  echo "$digest" >"$taken.new"
  sync -d "$taken.new"
  mv "$taken.new" "$taken"
  sync -f "\${taken%/*}"
}
rm -f $ignored
mv "$own.new" "$own"
`,
  },
  {
    path: '/etc/systemd/system/clusteros-seed.service',
    mode: 0o644,
    text: `[Unit]
Description=Mount the seed (a volume labelled CIDATA)
DefaultDependencies=no
After=systemd-udev-trigger.service systemd-remount-fs.service
Before=cloud-init-main.service cloud-init-local.service cloud-init.service cloud-init-network.service
Before=shutdown.target
Conflicts=shutdown.target

[Service]
# Not RemainAfterExit: udev starts it again when a seed is plugged in later.
Type=oneshot
ExecStart=/usr/lib/clusteros/mount-seed
ExecStart=/usr/lib/clusteros/admit-user-data

[Install]
WantedBy=sysinit.target
`,
  },
  {
    path: '/etc/udev/rules.d/90-clusteros-seed.rules',
    mode: 0o644,
    text: 'ACTION=="add|change", SUBSYSTEM=="block", ENV{ID_FS_LABEL}=="CIDATA|cidata", TAG+="systemd", ENV{SYSTEMD_WANTS}+="clusteros-seed.service"\n',
  },
  // Without a seed cloud-init is not even looked at: its generator is masked and its units have a condition.
  ...[
    'cloud-init-main',
    'cloud-init-local',
    'cloud-init',
    'cloud-init-network',
    'cloud-config',
    'cloud-final',
  ].map((unit) => ({
    path: `/etc/systemd/system/${unit}.service.d/50-clusteros-seed.conf`,
    mode: 0o644,
    text: [
      '[Unit]',
      'After=clusteros-seed.service clusteros-user-data.service',
      ...CLOUD_CONDITIONS.map((path) => `ConditionPathExists=${path}`),
      `ConditionPathExists=!${USER_DATA_APPLIED}`,
      '',
    ].join('\n'),
  })),
];

import { HOME_STORE, SHARED_HOMES } from '../agent/base/config/home.ts';
import { HOME_RUN, HOME_SERVER_FILES, homeUnit } from './home-server.ts';
import type { Layer, LayerFile } from './layer.ts';
import { STATE_MOUNT } from './state.ts';

const UNIT = 'home-shared';
/** It is there once this node has mounted the shared home directories. */
const READY = `${HOME_RUN}/ready`;
/** Written when they did not answer: the next logins do not ask again at once. */
const SILENT = `${HOME_RUN}/silent`;

/** On every node; the server mounts its own folder. */
const MOUNT: readonly LayerFile[] = [
  homeUnit(
    'node-home',
    'shared home directories',
    `ExecStart=/usr/lib/clusteros/mount-home
ExecStopPost=/usr/lib/clusteros/mount-home --end`,
  ),
  {
    path: '/usr/lib/clusteros/mount-home',
    mode: 0o755,
    text: `#!/bin/sh
# Mounts the shared home directories as soon as they answer: neither a start nor a stop of the machine waits for them.
set -eu
units=/run/systemd/system
if [ "\${1:-}" = --end ]; then
  rm -f ${READY}
  # Then systemd unmounts it in its own order.
  [ "$(systemctl is-system-running)" != stopping ] || exit 0
  # At once, and then the last farewell to the server may be cut short. systemd itself would wait for it (257).
  timeout --signal=KILL 5 umount --internal-only --no-canonicalize --lazy ${SHARED_HOMES} || true
  systemctl stop ${UNIT}.automount ${UNIT}.mount || true
  rm -f $units/${UNIT}.automount $units/${UNIT}.mount
  exit 0
fi
# /home is a folder of it: the mount would appear there too, where ProtectHome= does not hide it from services.
! mountpoint -q ${STATE_MOUNT} || mount --make-private ${STATE_MOUNT}
# systemd would create it, without its quota.
while [ "$HOME_SOURCE" = ${HOME_STORE} ] && [ ! -d ${HOME_STORE} ]; do sleep 1; done
# A specifier of systemd begins with %.
plain() { printf '%s' "$1" | sed 's/%/%%/g'; }
mkdir -p ${SHARED_HOMES} ${HOME_RUN} $units
cat >$units/${UNIT}.mount <<END
[Unit]
Description=Shared home directories
# At the limit systemd would give up the automount too.
StartLimitIntervalSec=0
[Mount]
What=$(plain "$HOME_SOURCE")
Where=${SHARED_HOMES}
Type=$HOME_TYPE
Options=$(plain "$HOME_OPTIONS")
TimeoutSec=20
ForceUnmount=yes
LazyUnmount=yes
END
cat >$units/${UNIT}.automount <<END
[Unit]
Description=Shared home directories, mounted when used
[Automount]
Where=${SHARED_HOMES}
DirectoryMode=0755
END
systemctl daemon-reload
systemctl start ${UNIT}.automount
# Once for each image. An emulated machine takes a minute for it. In its own unit: nothing interrupts it.
grep -q home-session /etc/pam.d/common-session || systemd-run --quiet --collect --wait \\
  --setenv=DEBIAN_FRONTEND=noninteractive pam-auth-update --enable clusteros-home
# Not by entering them: meanwhile everybody who lists /home would wait too.
until systemctl start ${UNIT}.mount; do sleep 5; done
rm -f ${SILENT}
: >${READY}
exec sleep infinity
`,
  },
];

/** Logins while the shared home directories are silent. */
const LOGINS: readonly LayerFile[] = [
  {
    path: '/usr/lib/clusteros/home-answers',
    mode: 0o755,
    text: `#!/bin/sh
# Whether the shared home directories answer, said within two seconds. It retries silent ones after half a minute.
[ -e ${READY} ] || exit 1
[ ! -e ${SILENT} ] || [ -z "$(find ${SILENT} -newermt '-30 seconds' 2>/dev/null)" ] || exit 1
# No cache knows this name, and a server that has just restarted answers everything but the opening of a file.
# What waits for NFS can only be killed.
read -r name </proc/sys/kernel/random/uuid
case $(LC_ALL=C timeout --foreground --signal=KILL 2 cat "${SHARED_HOMES}/.$name" 2>&1) in
  *'No such file'* | *'Permission denied'*) exit 0 ;;
esac
: >${SILENT}
exit 1
`,
  },
  {
    path: '/usr/lib/clusteros/home-session',
    mode: 0o755,
    text: `#!/bin/sh
# By pam_exec(8): fails when the session needs a temporary home directory.
[ "$PAM_TYPE" = open_session ] || exit 0
home=$(getent passwd "$PAM_USER")
home=\${home%:*}
home=\${home##*:}
case $home in ${SHARED_HOMES}/*) ;; *) exit 0 ;; esac
if /usr/lib/clusteros/home-answers; then
  timeout --signal=KILL 3 test -d "$home" && exit 0
  # A server outside the cluster has no directory yet: create it as root, or as the user if root may not.
  timeout --signal=KILL 3 /usr/sbin/mkhomedir_helper "$PAM_USER" 0077 >/dev/null 2>&1
  timeout --signal=KILL 3 test -d "$home" && exit 0
  echo "There is no $home on the server of the home directories, and this node may not create it."
else
  echo 'The server of the home directories does not answer.'
fi
echo 'This session has a temporary home directory: what you save here is lost at its end.'
exit 1
`,
  },
  {
    path: '/etc/security/namespace.d/clusteros-home.conf',
    mode: 0o644,
    text: `# Read by pam_namespace(8) for sessions that cannot have their home directory.
/home tmpfs tmpfs:iscript=clusteros-home:mntopts=mode=0755,size=25% root
`,
  },
  {
    path: '/etc/security/namespace.d/clusteros-home',
    mode: 0o755,
    text: `#!/bin/sh
# Makes the temporary home directory; see namespace.conf(5).
mkdir -m 0755 ${SHARED_HOMES}
exec /usr/sbin/mkhomedir_helper "$4" 0077
`,
  },
  {
    path: '/usr/share/pam-configs/clusteros-home',
    mode: 0o644,
    text: `Name: Shared home directories of Cluster-OS
Default: no
Priority: 512
Session-Type: Additional
Session:
  [success=1 default=ignore] pam_exec.so quiet seteuid stdout /usr/lib/clusteros/home-session
  optional pam_namespace.so
`,
  },
  {
    path: '/usr/lib/clusteros/account-keys',
    mode: 0o755,
    text: `#!/bin/sh
# For sshd: account-keys USER HOME. The keys of the account, and those that it has added itself.
userdbctl ssh-authorized-keys "$1"
case $2 in ${SHARED_HOMES}/*) ;; *) exit 0 ;; esac
/usr/lib/clusteros/home-answers || exit 0
timeout --signal=KILL 3 setpriv --reuid="$1" --regid="$1" --clear-groups cat "$2/.ssh/authorized_keys" 2>/dev/null
exit 0
`,
  },
  {
    path: '/etc/ssh/sshd_config.d/15-clusteros-home.conf',
    mode: 0o644,
    text: `# sshd would wait for a silent server: it reads the files of users of this node only, and asks for those of others.
# Not even the file of an account in /etc/userdb: for each file that exists, StrictModes resolves the home directory.
AuthorizedKeysFile /home/%u/.ssh/authorized_keys
AuthorizedKeysCommand /usr/lib/clusteros/account-keys %u %h
AuthorizedKeysCommandUser root
`,
  },
];

/** Home directories that all nodes share, and the server for them. The agent starts both. */
export const home: Layer = {
  name: 'home',
  summary: 'shared home directories over NFS',
  packages: { all: ['nfs-kernel-server', 'quota', 'rsync'] },
  modules: ['nfsd', 'nfsv4'],
  files: [...MOUNT, ...HOME_SERVER_FILES, ...LOGINS],
  links: [],
  units: [
    // The agent starts what is needed.
    { unit: 'nfs-blkmap.service', state: 'masked' },
    { unit: 'nfs-client.target', state: 'masked' },
    { unit: 'nfs-server.service', state: 'masked' },
    { unit: 'quota.service', state: 'masked' },
    // Of the old versions of NFS, and open to the LAN.
    { unit: 'quotarpc.service', state: 'masked' },
    { unit: 'rpcbind.service', state: 'masked' },
    { unit: 'rpcbind.socket', state: 'masked' },
  ],
  removes: [],
};

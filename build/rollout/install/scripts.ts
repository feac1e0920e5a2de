/** The programs of an installation: for the old system, for the installer and for the node. Pure. */

import { INSTALL_SETTINGS, SEED_FOLDER } from '../../../agent/node/seed/names.ts';
import { AGENT_STATE } from '../../../image-layers/base/state.ts';
import { PRINT_STATUS } from '../../docker/agents.ts';
import { FACT, FACTS_SCRIPT } from '../facts.ts';
import { ONE_CHANGE, type RemoteProgram, SENT } from '../remote-program.ts';
import type { Disc, Extent } from './disc.ts';
import {
  ADDED,
  COMMAND_LINE,
  HOST_KEY,
  INSTALLER,
  INSTALLER_LOG,
  INSTALLER_UNIT,
  LIVE_SEED,
} from './initramfs.ts';
import { NETWORK_FACTS } from './network.ts';

/** Begins a line of the seed's meta-data, which the node keeps: the digest of what it was installed from. */
export const MARK = '# rollout install: ';

/** Which system answers. `installer` is empty on all but the installer. */
const STAGE_FACTS = `
fact boot cat /proc/sys/kernel/random/boot_id
if [ -d ${INSTALLER} ]; then
  fact mark sed -n 's/^${MARK}//p' ${LIVE_SEED}/meta-data
  fact installer sh -c 'systemctl --quiet is-failed ${INSTALLER_UNIT} && echo failed || echo running'
  fact log tail -n 12 ${INSTALLER_LOG}
else
  fact mark sed -n 's/^${MARK}//p' ${AGENT_STATE}/seed/meta-data
fi
`;

export const WATCHING: RemoteProgram = {
  script: `${FACT}${STAGE_FACTS}fact status ${PRINT_STATUS.join(' ')}`,
  whenAlone: 'end',
};

const LOOK = `${FACTS_SCRIPT}${STAGE_FACTS}${NETWORK_FACTS}
fact devices lsblk --json --bytes --output-all
fact resolved readlink --canonicalize "$1"
fact hostkey ssh-keygen -y -f ${HOST_KEY}
fact port ss --no-header --listening --tcp 'sport = :22'
fact keys cat "$(getent passwd "\${SUDO_USER:-root}" | cut -d : -f 6)/.ssh/authorized_keys"
`;

/** @param diskPath of the rule for the disk, if it has one */
export function looking(diskPath = ''): RemoteProgram {
  return { script: LOOK, args: [diskPath], whenAlone: 'end' };
}

/** kexec_file_load(2), number 320 on x86_64. Every Debian and Ubuntu has perl, and few have kexec-tools. */
const LOAD = `
open(my $kernel, "<", "kernel") or die "kernel: $!\\n";
open(my $initrd, "<", "initrd") or die "initrd: $!\\n";
my $line = shift;
syscall(320, fileno($kernel), fileno($initrd), length($line) + 1, $line, 0) == 0 or die "kexec_file_load: $!\\n";
`;

/** The archives follow each other in the order in which GRUB loads them; see build/assemble/live/initrd.ts. */
const ENTER = `
set -eu
umask 077
export LC_ALL=C
${ONE_CHANGE}
disc=${SENT}/$1 line=$2 kernel=$3 live=$4 system=$5 initrd=$6
# Another rollout had the lock first, or somebody stops the machine.
[ "$(systemctl is-system-running)" != stopping ] || exit 0
# In memory: the cluster key never lies on the old system's disk.
work=$(mktemp -d /run/clusteros-kexec.XXXXXX)
trap 'cd /; umount "$work"; rmdir "$work"' EXIT
mount -t tmpfs -o mode=0700 clusteros-kexec "$work"
cd "$work"
part() { dd if="$disc" bs=1M iflag=skip_bytes,count_bytes skip="\${1%+*}" count="\${1#*+}" status=none; }
pad() { head -c $(((4 - $1 % 4) % 4)) /dev/zero; }
member() {
  name=$1 size=$2
  shift 2
  printf 070701
  printf %08x 0 0100600 0 0 1 0 "$size" 0 0 0 0 $((\${#name} + 1)) 0
  printf '%s\\000' "$name"
  pad $((111 + \${#name}))
  "$@"
  pad "$size"
}
part "$kernel" >kernel
{
  part "$live"
  base64 -d
  member ${ADDED.hostKey} "$(wc -c <${HOST_KEY})" cat ${HOST_KEY}
  member ${ADDED.system} "\${system#*+}" part "$system"
  member 'TRAILER!!!' 0 :
  part "$initrd"
} >initrd
perl -e '${LOAD}' "$line"
systemctl start --no-block --job-mode=replace-irreversibly kexec.target
`;

/** Until its last line it leaves the machine as it is. @param archive see initramfs.ts */
export function entering(
  { file, parts: { kernel, live, system, initrd } }: Disc,
  archive: Buffer,
): RemoteProgram {
  const word = ({ offset, length }: Extent) => `${offset}+${length}`;
  return {
    script: ENTER,
    args: [file.sha256, COMMAND_LINE, ...[kernel, live, system, initrd].map(word)],
    input: archive.toString('base64'),
    whenAlone: 'finish',
  };
}

const RETRY = `
set -eu
${ONE_CHANGE}
systemctl --quiet is-failed ${INSTALLER_UNIT} || exit 0
cat >${LIVE_SEED}/${SEED_FOLDER}/${INSTALL_SETTINGS}
systemctl start ${INSTALLER_UNIT}
`;

/** For an installer that has failed. @param settings the text of install.yaml */
export function retrying(settings: string): RemoteProgram {
  return { script: RETRY, input: settings, whenAlone: 'finish' };
}

/** What the facts of a machine mean for an operator. Pure. */
import { BASE_NAMES } from '../../image-layers/layer.ts';
import { humanSize } from '../definition/size.ts';
import type { Facts } from './facts.ts';

/** Certificates and tokens bear much; logs that cannot be compared are the first harm. */
const MOST_CLOCK_OFFSET_SECONDS = 5;

/** What to know or to repair before this machine is a node, in short sentences. */
export function notesOn(facts: Facts): string[] {
  const offset = facts.clockOffsetSeconds;
  return [
    ...(facts.root ? [] : ['no root: the account may not use sudo without a password']),
    ...(Math.abs(offset) > MOST_CLOCK_OFFSET_SECONDS
      ? [`its clock is ${Math.abs(offset)} s ${offset > 0 ? 'ahead' : 'behind'}`]
      : []),
    ...(facts.meshConflicts.length === 0
      ? []
      : [`it uses ${facts.meshConflicts.join(', ')}: set another mesh.range`]),
  ];
}

/** What the commands of rollout can do for this machine now. */
export function prospectOf(facts: Facts): string {
  const { agent, agentInstalled, root, release, arch, systemd } = facts;
  if (agent !== undefined)
    return root
      ? 'a node: status, seed, token, settings and agent work'
      : 'a node: status and changes need root';
  if (agentInstalled) return 'node-agent is installed but not running: see journalctl -u node-agent';
  const adoptable = systemd && arch === 'x86_64' && BASE_NAMES.some((name) => name === release);
  const reason = whyNoKexec(facts);
  const install = reason === undefined ? 'install replaces it by kexec' : `install is refused: ${reason}`;
  return `not a node: adopt ${adoptable ? 'keeps' : 'does not support'} its system; ${install}`;
}

const MIB = 1024 ** 2;

/** @param installerBytes of what is loaded; about that of the default image unless given */
export function whyNoKexec(facts: Facts, installerBytes = 640 * MIB): string | undefined {
  const { container, arch, lockdown = 'none', secureBoot, availableBytes } = facts;
  if (container !== undefined) return 'it is a container';
  if (arch !== 'x86_64') return `it is ${arch}, and the image is for x86_64`;
  if (lockdown !== 'none') return `its kernel is in lockdown${secureBoot ? ' under Secure Boot' : ''}`;
  if (!facts.kexec) return 'kexec is missing or disabled in its kernel';
  if (!facts.systemd) return 'it does not run systemd';
  if (!facts.perl) return 'it has no perl, which loads the installer';
  // The file in memory, the kernel's copy while it reads it, and the pages that it starts from.
  const needed = 3 * installerBytes + 128 * MIB;
  if (availableBytes >= needed) return undefined;
  return `it has ${humanSize(availableBytes)} of free memory, and kexec needs ${humanSize(needed)}`;
}

/** Machines that are listed under two addresses, each with the name of the first. */
export function sameMachines(
  found: readonly { readonly name: string; readonly facts: Facts }[],
): ReadonlyMap<string, string> {
  const first = new Map<string, string>();
  const same = new Map<string, string>();
  for (const { name, facts } of found) {
    const before = first.get(facts.machineMark);
    if (before === undefined) first.set(facts.machineMark, name);
    else same.set(name, before);
  }
  return same;
}

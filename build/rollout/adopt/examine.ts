/** What it would change on a machine to become a node: a script that only looks, and what its words mean. Pure. */
import { COMMAND } from '../../host.ts';
import { sayingsIn } from '../facts.ts';
import type { RemoteProgram } from '../remote-program.ts';
import { script } from '../script.ts';
import type { RemoteResult } from '../ssh.ts';
import { type HostSoftware, pathsOf } from './host-software.ts';

/** @param refresh whether apt may fetch the lists of its sources when they lack something */
export function examining(software: HostSoftware, refresh: boolean): RemoteProgram {
  const lists = [software.packages.join(' '), pathsOf(software).join('\n'), RIVALS.join(' ')];
  return { script: script('adopt-examine.sh'), args: [...lists, refresh ? 'fresh' : ''], whenAlone: 'end' };
}

/** Of packages that the agent's own engines cannot run beside. */
const RIVALS = [
  ...['serf.service', 'munge.service', 'slurmd.service', 'slurmctld.service', 'slurmdbd.service'],
  ...['k3s.service', 'k3s-agent.service', 'kubelet.service'],
];

export interface Changes {
  /** Packages that the machine does not have yet. */
  readonly installs: readonly string[];
  readonly newFiles: readonly string[];
  readonly newUsers: readonly string[];
  /** What the machine has itself and would no longer use, in words. Needs leave. */
  readonly replaces: readonly string[];
  /** What keeps it from becoming a node, in words. */
  readonly obstacles: readonly string[];
  /** What to do beside it, in words. */
  readonly notes: readonly string[];
}

export function changesIn(
  { stdout }: Pick<RemoteResult, 'stdout'>,
  software: HostSoftware,
  isAdopted: boolean,
): Changes {
  const said = sayingsIn(stdout);
  const apt = said('apt');
  const lines = (name: string) => said(name).split('\n').filter(Boolean);
  const present = lines('present');
  const named = (pattern: RegExp) => [...apt.matchAll(pattern)].map(([, name = '']) => name);
  const upgrades = named(/^Inst (\S+) \[/gm);
  const removes = named(/^Remv (\S+)/gm);
  const busy = lines('busy').flatMap((state, index) => (state === 'active' ? [RIVALS[index] ?? ''] : []));
  const command = /^authorizedkeyscommand (.+)$/m.exec(said('keys'))?.[1] ?? 'none';
  return {
    installs: named(/^Inst (\S+) \(/gm),
    newFiles: pathsOf(software).filter((path) => !present.includes(path)),
    newUsers: software.users.map(({ name }) => name),
    replaces: [
      ...present.map((path) => `the file ${path}`),
      ...upgrades.map((name) => `the version of the package ${name}`),
      ...(command === 'none' || /userdbctl|clusteros/.test(command)
        ? []
        : [`sshd's AuthorizedKeysCommand, which is ${command}`]),
    ],
    obstacles: [
      ...named(/^E: (.+)$/gm).map((reason) => `apt: ${reason}`),
      ...removes.map((name) => `apt would remove ${name}`),
      ...(isAdopted ? [] : busy.map((unit) => `it runs its own ${unit}`)),
      ...(isAdopted ? [] : takenPorts(said('ports'), software.ports)),
    ],
    notes: lines('firewalls').includes('active')
      ? [`it has its own firewall: open the LAN ports that ${COMMAND} plan lists`]
      : [],
  };
}

function takenPorts(text: string, wanted: readonly number[]): string[] {
  const listening = new Set(
    [...text.matchAll(/^\S+ +\S+ +\d+ +\d+ +\S+:(\d+) /gm)].map(([, port]) => Number(port)),
  );
  return wanted.filter((port) => listening.has(port)).map((port) => `another program uses port ${port}`);
}

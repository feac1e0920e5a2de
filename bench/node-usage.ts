import { readdirSync, readFileSync } from 'node:fs';
import { clock } from '../build/host.ts';
import type { HostMachine } from '../test/cluster/namespaces/machine.ts';
import { processesBeside } from '../test/cluster/namespaces/processes.ts';
import { median } from './figures.ts';

/** The cost of one idle node. CPU shares are in percent of a single CPU. */
export interface NodeUsage {
  readonly agentRssMiB: number;
  /** Of the RSS, what is the agent's own: the rest is the program's file, which processes share. */
  readonly agentOwnMiB: number;
  /** With the small programs that it ran. */
  readonly agentCpu: number;
  readonly enginesCpu: number;
  /** Processes and threads begun in a minute. */
  readonly begun: number;
}

/** What one node has used within some time. */
export interface Spent {
  readonly ms: number;
  /** Processor time, with the small programs that the agent ran. */
  readonly agentMs: number;
  readonly enginesMs: number;
  readonly begun: number;
  /** On its cable, in both directions, by all its programs. */
  readonly packets: number;
  readonly bytes: number;
}

/** sysconf(_SC_CLK_TCK) is 100 on every Linux that we run on. */
const MS_PER_TICK = 10;
/** What {@link countersOf} itself begins: nsenter's child. */
const OWN = 1;

/** Measure all nodes at once while they are idle. */
export async function idleUsage(machines: readonly HostMachine[], forMs: number): Promise<NodeUsage[]> {
  return usageOf(machines, await spentDuring(machines, () => clock.pause(forMs)));
}

/** What each node spends while something happens. */
export async function spentDuring(
  machines: readonly HostMachine[],
  act: () => Promise<unknown>,
): Promise<Spent[]> {
  const before = await Promise.all(machines.map(countersOf));
  await act();
  const after = await Promise.all(machines.map(countersOf));
  return after.map((to, at) => {
    const since = (counter: keyof Spent) => to[counter] - (before[at]?.[counter] ?? 0);
    return {
      ...{ ms: since('ms'), agentMs: since('agentMs'), enginesMs: since('enginesMs') },
      ...{ begun: since('begun') - OWN, packets: since('packets'), bytes: since('bytes') },
    };
  });
}

export function usageOf(machines: readonly HostMachine[], spent: readonly Spent[]): NodeUsage[] {
  return spent.map(({ ms, agentMs, enginesMs, begun }, at) => ({
    ...memoryOf(machines[at] as HostMachine),
    agentCpu: (100 * agentMs) / ms,
    enginesCpu: (100 * enginesMs) / ms,
    begun: (begun * 60_000) / ms,
  }));
}

/** The middle of each figure. */
export function medianOf(usages: readonly NodeUsage[]): NodeUsage {
  const of = (figure: keyof NodeUsage) => median(usages.map((usage) => usage[figure]));
  return {
    agentRssMiB: of('agentRssMiB'),
    agentOwnMiB: of('agentOwnMiB'),
    agentCpu: of('agentCpu'),
    enginesCpu: of('enginesCpu'),
    begun: of('begun'),
  };
}

async function countersOf(machine: HostMachine): Promise<Spent> {
  const begun = Number(await machine.must(['cat', '/proc/sys/kernel/ns_last_pid']));
  const all = processesBeside(machine.init);
  const cpuMs = (isAgent: boolean) =>
    sum(all.filter(({ name }) => (name === 'node-agent') === isAgent).map(({ pid }) => cpuMsOf(pid)));
  // Bytes and packets received, six more fields, and the same of those sent; proc_pid_net(5).
  const fields =
    /eth0:(.*)/
      .exec(textOf(`/proc/${machine.init}/net/dev`))?.[1]
      ?.trim()
      .split(/\s+/) ?? [];
  const both = (at: number) => Number(fields[at]) + Number(fields[at + 8]);
  return {
    ms: clock.monotonicMs(),
    agentMs: cpuMs(true),
    enginesMs: cpuMs(false),
    begun,
    packets: both(1),
    bytes: both(0),
  };
}

/** Of its threads, by the scheduler's nanoseconds, and of its children that have ended: proc_pid_stat(5), fields 16 and 17. */
function cpuMsOf(pid: number): number {
  const stat = textOf(`/proc/${pid}/stat`);
  // The name, in brackets, may hold blanks.
  const ticks = sum(
    stat
      .slice(stat.lastIndexOf(')') + 2)
      .split(' ')
      .slice(13, 15)
      .map(Number),
  );
  const threads = unlessGone(() => readdirSync(`/proc/${pid}/task`)) ?? [];
  const ns = sum(
    threads.map((thread) => Number(textOf(`/proc/${pid}/task/${thread}/schedstat`).split(' ')[0])),
  );
  return ticks * MS_PER_TICK + ns / 1e6;
}

function memoryOf(machine: HostMachine): { agentRssMiB: number; agentOwnMiB: number } {
  const agent = processesBeside(machine.init).find(({ name }) => name === 'node-agent');
  if (agent === undefined) throw new Error(`no agent runs on ${machine.name}`);
  const text = textOf(`/proc/${agent.pid}/status`);
  const mib = (name: string) => Number(new RegExp(`^${name}:\\s+(\\d+) kB`, 'm').exec(text)?.[1]) / 1024;
  return { agentRssMiB: mib('VmRSS'), agentOwnMiB: mib('RssAnon') };
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((all, number) => all + number, 0);
}

function textOf(file: string): string {
  return unlessGone(() => readFileSync(file, 'utf8')) ?? '';
}

/** A small program may end between the list of processes and the look at it. */
function unlessGone<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (['ENOENT', 'ESRCH'].includes(String((error as NodeJS.ErrnoException).code))) return undefined;
    throw error;
  }
}

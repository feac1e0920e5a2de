/** What an event costs: the difference between two readings of all counters. */
import { cpus } from 'node:os';
import { clock } from '../../../agent/base/host.ts';
import type { LightCluster } from './cluster.ts';
import { watchPrograms } from './programs.ts';

export interface Costs {
  readonly seconds: number;
  /** Means of the whole nodes that share no process with thin ones. */
  readonly node: { readonly cpuMs: number; readonly etcdRequests: number; readonly etcdBytes: number };
  readonly etcd: {
    /** Absent when it did not answer. */
    readonly writes: number | undefined;
    /** Of all nodes, by path. */
    readonly requests: Readonly<Record<string, number>>;
    readonly bytes: number;
    readonly cpuMs: number;
    readonly busiestCpuMs: number;
  };
  /** `busiest`: requests that one node has sent or received. */
  readonly peers: { readonly requests: number; readonly busiest: number; readonly bytes: number };
  readonly slurmctldCpuMs: number;
  /** `stallMs`: the longest time in which a process of nodes ran no timer. `busy`: share of this machine's cores. */
  readonly rig: { readonly busy: number; readonly stallMs: number; readonly rssBytes: number };
  /** Warnings and errors in the nodes' logs. */
  readonly complaints: Readonly<Record<string, number>>;
}

type Counts = Iterable<readonly [string, number]>;

/** @returns a function that gives the costs since its last call */
export async function startMeter(cluster: LightCluster): Promise<() => Promise<Costs>> {
  const programs = watchPrograms();
  const read = async (revision: number | undefined) => ({
    ...{ revision, atMs: clock.monotonicMs(), programs: programs(), times: cpus().map(({ times }) => times) },
    ...{
      requests: new Map(cluster.peers.requests),
      bytes: cluster.peers.bytes,
      hosts: await cluster.usage(),
    },
  });
  let last = await read(1);
  return async () => {
    const before = last;
    const now = await read(undefined);
    const revision = await revisionOf(cluster);
    last = { ...now, revision };
    const delta = (count: (reading: typeof now) => number) => count(now) - count(before);
    const deltas = (counts: (reading: typeof now) => Counts) => difference(counts(now), counts(before));
    const whole = sum(now.hosts.map((it) => it.whole));
    const mean = (count: (host: (typeof now.hosts)[number]) => number) =>
      delta(({ hosts }) => sum(hosts.filter((it) => it.whole > 0).map(count))) / whole;
    const cpuOf = (program: string) =>
      Object.entries(deltas((it) => it.programs)).flatMap(([name, ms]) =>
        name.startsWith(program) ? ms : [],
      );
    const requests = Object.values(deltas((it) => it.requests));
    const allMs = delta(({ times }) => sum(times.flatMap(Object.values)));
    return {
      seconds: delta((it) => it.atMs) / 1_000,
      node: {
        cpuMs: mean((it) => it.cpuMs),
        etcdRequests: mean((it) => sum(Object.values(it.requests))),
        etcdBytes: mean((it) => it.bytes),
      },
      etcd: {
        writes: revision && before.revision && revision - before.revision,
        requests: deltas(({ hosts }) => hosts.flatMap((it) => Object.entries(it.requests))),
        bytes: delta(({ hosts }) => sum(hosts.map((it) => it.bytes))),
        cpuMs: sum(cpuOf('etcd')),
        busiestCpuMs: Math.max(0, ...cpuOf('etcd')),
      },
      peers: {
        requests: sum(requests) / 2,
        busiest: Math.max(0, ...requests),
        bytes: delta((it) => it.bytes),
      },
      slurmctldCpuMs: sum(cpuOf('slurmctld')),
      rig: {
        busy: 1 - delta(({ times }) => sum(times.map((it) => it.idle))) / allMs,
        stallMs: Math.max(...now.hosts.map((it) => it.stallMs)),
        rssBytes: sum(now.hosts.map((it) => it.rssBytes)),
      },
      complaints: deltas(({ hosts }) => hosts.flatMap((it) => Object.entries(it.complaints))),
    };
  };
}

async function revisionOf(cluster: LightCluster): Promise<number | undefined> {
  const asked = (await cluster.look()).find(({ quorum }) => quorum);
  return asked && cluster.command(asked.number, 'revision').then(Number, () => undefined);
}

/** Without the names that have not grown. */
function difference(now: Counts, before: Counts): Record<string, number> {
  const sums = new Map<string, number>();
  for (const [name, count] of now) sums.set(name, (sums.get(name) ?? 0) + count);
  for (const [name, count] of before) sums.set(name, (sums.get(name) ?? 0) - count);
  return Object.fromEntries([...sums].filter(([, count]) => count > 0));
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}

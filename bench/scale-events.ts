/** What idling, a join and a death cost the nodes of a cluster of one size. */
import { cpus } from 'node:os';
import { clock } from '../build/host.ts';
import type { NamespaceCluster } from '../test/cluster/namespaces/cluster.ts';
import type { HostMachine } from '../test/cluster/namespaces/machine.ts';
import { eventually } from '../test/cluster/waits.ts';
import { median } from './figures.ts';
import { type NodeUsage, type Spent, spentDuring, usageOf } from './node-usage.ts';

/** Of the median client of etcd, which most nodes of a large cluster are. A mean would follow the holder of the page. */
export interface Cost extends Omit<Spent, 'ms' | 'begun'> {
  /** Of the median voter. */
  readonly voterMs: number;
  /** Of the whole cluster. */
  readonly etcdWrites: number;
}

export interface Idle {
  readonly usages: readonly NodeUsage[];
  readonly perSecond: Cost;
}

/** Beyond what idling costs in the same time. */
export interface EventCost extends Cost {
  /** Until the node is ready, or another one calls it failed. */
  readonly ms: number;
}

const AT_ONCE = 5;
const LIMIT_MS = 180_000;
/** The last work that a join sets off, such as saving the cards, is over by then. */
const AFTER_JOIN_MS = 10_000;
const AFTER_DEATH_MS = 5_000;
const [CALM_STEP_MS, MOST_CALM_STEPS] = [5_000, 10];

/** Start nodes, also those that were switched off, until there are so many and the machine has calmed down. */
export async function growTo(cluster: NamespaceCluster, size: number): Promise<void> {
  for (const machine of cluster.machines.filter(({ on }) => !on)) {
    await machine.powerOn();
    await untilReady(machine);
  }
  while (cluster.machines.length < size) {
    const group = Math.min(AT_ONCE, size - cluster.machines.length);
    await Promise.all(Array.from({ length: group }, async () => start(await cluster.add())));
  }
  for (let [step, last] = [0, Number.POSITIVE_INFINITY]; step < MOST_CALM_STEPS; step += 1) {
    const before = busyMs();
    await clock.pause(CALM_STEP_MS);
    const busy = busyMs() - before;
    // Less than a tenth of the processors is left unused by a machine that is still catching up.
    if (busy > 0.9 * last && busy < 0.9 * CALM_STEP_MS * cpus().length) return;
    last = busy;
  }
}

export async function measureIdle({ machines }: NamespaceCluster, forMs: number): Promise<Idle> {
  const { spent, cost, seconds } = await measure(machines, () => clock.pause(forMs));
  return { usages: usageOf(machines, spent), perSecond: each((figure) => cost[figure] / seconds) };
}

/** The cost of one join, of several one after the other. */
export async function measureJoins(cluster: NamespaceCluster, idle: Idle, count: number): Promise<EventCost> {
  const others = [...cluster.machines];
  const times: number[] = [];
  const { cost, seconds } = await measure(others, async () => {
    while (times.length < count) {
      times.push(await start(await cluster.add()));
      await clock.pause(AFTER_JOIN_MS);
    }
  });
  return {
    ...each((figure) => (cost[figure] - idle.perSecond[figure] * seconds) / count),
    ms: median(times),
  };
}

/** The newest node loses its power. */
export async function measureDeath({ machines }: NamespaceCluster, idle: Idle): Promise<EventCost> {
  const [others, dying] = [machines.slice(0, -1), machines.at(-1) as HostMachine];
  // Its answers cost it more than the death does, so it is not measured.
  const witness = others.pop() as HostMachine;
  let ms = 0;
  const { cost, seconds } = await measure(others, async () => {
    const startMs = clock.monotonicMs();
    await dying.powerCut();
    const isSeen = async () => ((await witness.agentStatus()).gossip?.failed ?? 0) > 0;
    await eventually(`${dying.name} has failed`, isSeen, { deadlineMs: LIMIT_MS, everyMs: 500 });
    ms = clock.monotonicMs() - startMs;
    await clock.pause(AFTER_DEATH_MS);
  });
  return { ...each((figure) => cost[figure] - idle.perSecond[figure] * seconds), ms };
}

async function measure(machines: readonly HostMachine[], act: () => Promise<unknown>) {
  const votes = await Promise.all(
    machines.map(async (it) => (await it.agentStatus()).consensus?.place === 'voter'),
  );
  const voter = machines[votes.indexOf(true)] as HostMachine;
  const url = `https://${(await voter.agentStatus()).mesh?.address}:7374`;
  let etcdWrites = 0;
  const spent = await spentDuring(machines, async () => {
    const before = await revisionAt(voter, url);
    await act();
    etcdWrites = (await revisionAt(voter, url)) - before;
  });
  const middle = (figure: keyof Spent, ofVoters = false) =>
    median(spent.filter((_, at) => votes[at] === ofVoters).map((it) => it[figure]));
  const cost = each((figure) =>
    figure === 'etcdWrites' ? etcdWrites : figure === 'voterMs' ? middle('agentMs', true) : middle(figure),
  );
  return { spent, cost, seconds: middle('ms') / 1_000 };
}

function each(of: (figure: keyof Cost) => number): Cost {
  return {
    ...{ agentMs: of('agentMs'), voterMs: of('voterMs'), enginesMs: of('enginesMs') },
    ...{ packets: of('packets'), bytes: of('bytes'), etcdWrites: of('etcdWrites') },
  };
}

/** Each write to etcd raises it by one. */
async function revisionAt(voter: HostMachine, url: string): Promise<number> {
  const tls = `${voter.paths.run}/etcd/tls`;
  const answer = await voter.must([
    ...['curl', '--silent', '--show-error', '--noproxy', '*', '--data', '{}'],
    ...['--cacert', `${tls}/ca.pem`, '--cert', `${tls}/node.pem`, '--key', `${tls}/node.key`],
    `${url}/v3/maintenance/status`,
  ]);
  return Number(JSON.parse(answer).header.revision);
}

/** @returns ms until it is a ready member */
async function start(machine: HostMachine): Promise<number> {
  const startMs = clock.monotonicMs();
  await machine.startAgent();
  await untilReady(machine);
  return clock.monotonicMs() - startMs;
}

function untilReady(machine: HostMachine) {
  return machine.until(
    'is a ready member',
    ({ state, consensus }) => state === 'ready' && consensus !== undefined && consensus.place !== 'none',
    LIMIT_MS,
  );
}

function busyMs(): number {
  return cpus().reduce((sum, { times: { user, nice, sys, irq } }) => sum + user + nice + sys + irq, 0);
}

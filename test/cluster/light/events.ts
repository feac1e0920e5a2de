/** What happens to a cluster of light nodes, and when each event is over. */
import { clock } from '../../../agent/base/host.ts';
import { targetVoters } from '../../../agent/cluster/etcd/target-voters.ts';
import type { LightCluster, Shape } from './cluster.ts';
import { BUILDS } from './machine.ts';
import type { Sight } from './sight.ts';

/** @returns what a node still lacks; nothing once the event is over for it */
type Lack = (node: Sight, all: readonly Sight[]) => string | false | undefined;

/** Begins the event. @returns how many nodes are on at its end, and what else ends it */
type Event = (cluster: LightCluster) => Promise<{ readonly on: number; readonly lack?: Lack }>;

const RACK = 40;
const IDLE_MS = 15_000;

export const EVENTS = {
  /** New machines found a cluster. Those that a later event has switched off return. */
  async 'power-on'(cluster) {
    const on = new Set((await cluster.look()).map(({ number }) => number));
    await cluster.powerOn(cluster.numbers.filter((number) => !on.has(number)));
    return { on: cluster.shape.nodes };
  },
  async idle({ look }) {
    await clock.pause(IDLE_MS);
    return { on: (await look()).length };
  },
  /** The rack has the Raft leader and SLURM's controller. In a small cluster it is a fifth of the nodes. */
  async 'rack-lost'(cluster) {
    const all = await cluster.look();
    const { leader, holders, voters = [] } = all.find((it) => it.cluster)?.cluster ?? {};
    const chief = all.filter(
      ({ id }) => id === leader || id === (holders?.['slurm-controller'] ?? holders?.page),
    );
    const others = all.filter((it) => !chief.includes(it) && !voters.includes(it.id));
    const size = Math.min(RACK, Math.ceil(all.length / 5));
    const rack = [...chief, ...others.sort((a, b) => b.number - a.number)].slice(0, size);
    await cluster.powerOff(rack.map(({ number }) => number));
    return { on: all.length - rack.length };
  },
  async rotation(cluster) {
    const all = await cluster.look();
    await cluster.command(all[0]?.number ?? 0, 'rotateKey');
    return { on: all.length, lack: ({ key }) => (key === undefined || key === all[0]?.key) && 'the new key' };
  },
  async upgrade(cluster) {
    const all = await cluster.look();
    await cluster.command(all[0]?.number ?? 0, 'startUpgrade');
    const lack: Lack = ({ build, cluster: seen }) =>
      (build !== BUILDS.new && 'the new image') ||
      (seen && seen.upgrade !== 'done' && 'the end of the upgrade');
    return { on: all.length, lack };
  },
} as const satisfies Record<string, Event>;

export type EventName = keyof typeof EVENTS;

const LOOK_MS = 500;

/** @returns what the nodes still lacked when the time was over, with their number; nothing when the event has ended */
export async function undergo(
  cluster: LightCluster,
  name: EventName,
  endMs: number,
  tell: (lacking: readonly string[]) => void,
): Promise<string[]> {
  const { on, lack }: Awaited<ReturnType<Event>> = await EVENTS[name](cluster);
  for (;;) {
    const all = await cluster.look();
    const ids = new Set(all.map(({ id }) => id));
    const lacks = all.flatMap((node) => lack?.(node, all) || lackOf(node, cluster.shape, ids) || []);
    const lacking = [...Map.groupBy(lacks, (it) => it)].map(
      ([what, nodes]) => `${nodes.length} lack ${what}`,
    );
    if (all.length < on) lacking.push(`${on - all.length} are off`);
    if (lacking.length === 0 || clock.monotonicMs() >= endMs) return lacking;
    tell(lacking);
    await clock.pause(LOOK_MS);
  }
}

/** At the end of every event. @param on ids. Pure. */
function lackOf(
  { quorum, conditions, cluster }: Sight,
  shape: Shape,
  on: ReadonlySet<string>,
): string | undefined {
  if (!quorum) return 'a quorum';
  if (cluster !== undefined) {
    const { voters, leader = '', alive, registered, peers, holders, idleInSlurm } = cluster;
    const roles = shape.hasSlurm ? ['page', 'slurm-controller'] : ['page'];
    if (alive !== on.size || !on.has(leader)) return 'news of the members';
    if (registered < shape.nodes) return 'registered nodes';
    if (peers < shape.nodes - 1) return 'mesh peers';
    if (voters.length < Math.min(shape.whole, targetVoters(shape.nodes))) return 'voters';
    if (!roles.every((role) => on.has(holders[role] ?? ''))) return 'a holder for each role';
    if (shape.hasSlurm && (idleInSlurm ?? 0) < on.size) return 'idle nodes in SLURM';
  }
  // Nodes that are off may cause conditions, rightly.
  return on.size === shape.nodes && conditions.length > 0 ? `the end of ${conditions[0]}` : undefined;
}

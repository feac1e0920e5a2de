import type { Gossip, KnownCard, Mesh } from '../engine/resources.ts';
import { peerUrlOf } from '../etcd/config.ts';
import type { EtcdMember, EtcdStatus } from '../etcd/types.ts';
import type { Durable } from '../genesis/durable.ts';
import { addressesIn } from './endpoints.ts';
import type { Wish } from './keys.ts';
import type { ClusterLook } from './member-status.ts';
import { peerUrlHere, type ReadyInputs } from './member-step.ts';
import { hasSurplus, type MemberHealth, type MembershipFacts, type NodeFacts } from './membership.ts';

/** How the agent beside the Raft leader gets from what it sees now, and what it saw before, to the facts of membership.ts. */

export interface LeaderInputs {
  readonly self: string;
  readonly uuid: string;
  readonly ownPeerUrl: string;
  readonly members: readonly EtcdMember[];
  /** Of etcd here, which leads. */
  readonly status: EtcdStatus;
  readonly cards: readonly KnownCard[];
  readonly gossip: Gossip;
  readonly mesh: Mesh;
  readonly nowMs: number;
  readonly graceMs: number;
  readonly away?: ReadonlySet<string> | undefined;
  readonly barred?: ReadonlySet<string> | undefined;
}

/** Times are monotonic ms. */
export interface LeaderMemory {
  /** By member id. */
  readonly health: ReadonlyMap<string, MemberHealth>;
  /** By node id: when it was last seen failed. */
  readonly failedMs: ReadonlyMap<string, number>;
  readonly lastChangeMs?: number | undefined;
  readonly surplusSinceMs?: number | undefined;
}

export const NOTHING_MEASURED = { health: new Map(), lastChangeMs: undefined, surplusSinceMs: undefined };

const FLAPPED_MS = 5 * 60_000;

/** Undefined where another agent leads, or where there is nothing yet to lead with. Pure. */
export function leadershipOf(
  { members, status, local }: ClusterLook,
  inputs: ReadyInputs,
  { genesis, confirmed }: Durable,
): LeaderInputs | undefined {
  const { self, cards, gossip, mesh, nowMs, timers } = inputs;
  const leads = local && status !== undefined && status.leader === status.memberId;
  if (!leads || members === undefined || !genesis || !confirmed || !gossip) return undefined;
  return {
    ...{ self, cards, gossip, mesh, nowMs, members, status },
    uuid: genesis.uuid,
    barred: inputs.barred,
    away: inputs.away,
    ownPeerUrl: peerUrlHere(inputs),
    graceMs: timers.graceSeconds * 1000,
  };
}

/**
 * @param statuses by member id, of those that answered
 * @returns `facts`, and what to remember of them. Pure.
 */
export function factsOf(
  before: LeaderMemory,
  inputs: LeaderInputs,
  statuses: ReadonlyMap<string, EtcdStatus>,
  wishes: Readonly<Record<Wish, ReadonlySet<string>>>,
): { readonly facts: MembershipFacts; readonly memory: LeaderMemory } {
  const { self, members, status, nowMs, graceMs } = inputs;
  const health = healthOf(before.health, inputs, statuses);
  const failedMs = failuresOf(before.failedMs, inputs);
  const nodes = nodesOf(inputs, failedMs).filter(({ id }) => !wishes.evicted.has(id));
  const surplusSinceMs = hasSurplus({ members, nodes }) ? (before.surplusSinceMs ?? nowMs) : undefined;
  // What changed right before our time as leader is not known.
  const { lastChangeMs = nowMs } = before;
  return {
    memory: { health, failedMs, lastChangeMs, surplusSinceMs },
    facts: {
      ...{ nowMs, self, members, health, nodes, ...wishes },
      ...{ clusterId: status.clusterId, lastChangeMs, graceMs, surplusSinceMs, away: inputs.away },
    },
  };
}

function healthOf(
  before: ReadonlyMap<string, MemberHealth>,
  { members, status: own, nowMs }: LeaderInputs,
  statuses: ReadonlyMap<string, EtcdStatus>,
): ReadonlyMap<string, MemberHealth> {
  const leaderIndex = Number(own.raftIndex);
  const measured = members.map(({ id }) => {
    const status = statuses.get(id);
    const reachable = status !== undefined && status.leader !== '0';
    const known = before.get(id);
    const health: MemberHealth = {
      reachable,
      sinceMs: known?.reachable === reachable ? known.sinceMs : nowMs,
      version: status?.version,
      clusterId: status?.clusterId,
      progress: status && leaderIndex > 0 ? Number(status.raftIndex) / leaderIndex : undefined,
    };
    return [id, health] as const;
  });
  return new Map(measured);
}

/** Cards of the other nodes of our cluster, but for those that left, with what gossip says. */
function othersOf({ cards, gossip, self, uuid }: LeaderInputs) {
  const members = new Map(gossip.members.map((member) => [member.id, member]));
  return cards
    .filter(({ card }) => card.id !== self && card.genesis?.uuid === uuid)
    .map(({ card }) => ({ card, member: members.get(card.id) }))
    .filter(({ member }) => member?.status !== 'left')
    .map(({ card, member }) => ({ card, alive: member?.status === 'alive', sinceMs: member?.sinceMs }));
}

function failuresOf(before: ReadonlyMap<string, number>, inputs: LeaderInputs): ReadonlyMap<string, number> {
  const failed = othersOf(inputs).filter(({ alive }) => !alive);
  return new Map([...before, ...failed.map(({ card }) => [card.id, inputs.nowMs] as const)]);
}

function nodesOf(inputs: LeaderInputs, failedMs: ReadonlyMap<string, number>): NodeFacts[] {
  const { mesh, self, ownPeerUrl, nowMs, status } = inputs;
  const own = {
    id: self,
    peerUrl: ownPeerUrl,
    alive: true,
    sinceMs: 0,
    flapped: false,
    version: status.version,
  };
  const addressOf = addressesIn(mesh);
  const others = othersOf(inputs).map(({ card, alive, sinceMs = Number.NEGATIVE_INFINITY }) => {
    return {
      id: card.id,
      peerUrl: peerUrlOf(addressOf(card), card.ports.raft),
      alive,
      sinceMs,
      // Every node is new at first: only one that was alive before can have failed.
      flapped: alive && nowMs - (failedMs.get(card.id) ?? Number.NEGATIVE_INFINITY) < FLAPPED_MS,
      version: card.versions.etcd,
    };
  });
  return [own, ...others].map((node) => (inputs.barred?.has(node.id) ? { ...node, isBarred: true } : node));
}

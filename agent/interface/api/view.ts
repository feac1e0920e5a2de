import type { Labels } from '../../base/config/labels.ts';
import type { StepName } from '../../base/config/settings.ts';
import { slowestOf, stepOf } from '../../base/config/steps.ts';
import type { Card } from '../../base/records/card.ts';
import type { SignedCard } from '../../base/records/signed-card.ts';
import { wallTimes } from '../../base/wall-time.ts';
import { shownCard } from '../../cluster/discovery/card.ts';
import type { Refusal } from '../../cluster/discovery/refusals.ts';
import type { Consensus, KnownCard, Place, Resources, Timers } from '../../cluster/engine/resources.ts';
import type { Event } from '../../cluster/events/event.ts';
import { nodeLabels } from '../../cluster/registry/node-labels.ts';
import type { RegisteredNode } from '../../cluster/registry/registry.ts';
import type { Status } from '../../node/status/status.ts';
import type { StatusNote } from '../../runtime/contract/service.ts';
import { type RoleView, rolesOf, type WorkloadView, workloadsOf } from './work-view.ts';

/** The cluster as this node sees it: what GET /v1/status says besides the node's own state. Holds no secret. */
export interface ClusterView {
  readonly cluster: {
    readonly uuid: string | undefined;
    readonly founder: string | undefined;
    readonly confirmed: boolean;
    readonly expect: number | undefined;
    /** Of the key in use, from the moment at which it is. */
    readonly keyFingerprint?: string | undefined;
  };
  /** Absent in a cluster that an older agent founded, until it is closed. */
  readonly admission?: {
    /** `closing` while the cluster key is being replaced. */
    readonly state: 'open' | 'closing' | 'closed';
    readonly waiting: readonly { readonly name: string; readonly address: string }[];
  };
  readonly gossip: {
    readonly running: boolean;
    readonly advertise: string | undefined;
    readonly alive: number;
    readonly failed: number;
  };
  readonly mesh: {
    readonly ready: boolean;
    readonly driver: string | undefined;
    readonly address: string | undefined;
    readonly mtu: number | undefined;
    readonly peers: number;
    /** Peers with a handshake within the last three minutes, the life of a WireGuard session. */
    readonly handshakes: number;
  };
  readonly consensus: {
    readonly place: Place;
    readonly quorum: boolean;
    /** Name, or id where the name is unknown. */
    readonly leader: string | undefined;
    readonly leaderId: string | undefined;
    readonly voters: readonly string[];
    /** Voters that gossip says are alive. */
    readonly votersAlive: number;
    readonly learners: readonly string[];
    readonly databaseBytes: number | undefined;
    readonly quotaBytes: number | undefined;
    readonly alarms: readonly string[];
    /** Where this node keeps snapshots. */
    readonly snapshot?: SnapshotFacts & { readonly ageSeconds?: number };
  };
  /** The timer step of this node and its cluster; absent before the first measurement. */
  readonly timers?: TimersView | undefined;
  readonly members: readonly MemberView[];
  readonly roles: readonly RoleView[];
  /** What runs on every node, as it is on this one. */
  readonly workloads: readonly WorkloadView[];
  /** Of the image, an upgrade and backups; absent without any. */
  readonly notes?: readonly StatusNote[];
  /** Newest first. */
  readonly refusals: readonly Refusal[];
  /** Newest last. */
  readonly events: readonly Event[];
}

/** As the resource has it, and what the settings ask for beyond it. */
interface TimersView extends Timers {
  /** Who may restart its etcd now, by name. */
  readonly restarting: string | undefined;
  /** What the cluster agreed on. */
  readonly agreed: StepName | undefined;
  /** How long a question to the agent may take, in ms. */
  readonly answerMs: number;
}

export interface MemberView {
  readonly id: string;
  readonly name: string;
  readonly self: boolean;
  /** `absent`: registered, but gossip does not know it. */
  readonly status: 'alive' | 'leaving' | 'left' | 'failed' | 'absent';
  /** ISO 8601, as far as this agent saw. */
  readonly since: string | undefined;
  readonly lanAddress: string | undefined;
  readonly meshAddress: string | undefined;
  readonly place: Place;
  readonly leader: boolean;
  /** False for a worker; absent in a cluster that does not tell them from core nodes. */
  readonly core?: boolean;
  readonly evicted: boolean;
  readonly roles: readonly string[];
  /** As the registry knows them: of the node's settings, with what operators changed. */
  readonly labels: Labels;
  readonly agent: string | undefined;
  readonly image: string | undefined;
}

/** The document of GET /v1/status. */
export type StatusDocument = Omit<Status, 'cluster'> &
  Partial<Omit<ClusterView, 'cluster'>> & {
    readonly cluster: Status['cluster'] & Partial<ClusterView['cluster']>;
  };

/** What the view is made from. Parts of the agent that do not run yet are absent. */
export type ClusterSnapshot = Partial<Resources> & {
  readonly notes?: readonly StatusNote[] | undefined;
  readonly refusals?: readonly Refusal[];
  readonly events?: readonly Event[];
  readonly keyFingerprint?: string | undefined;
};

const SESSION_SECONDS = 180;

/** The node's own state and its view of the cluster in one document. Pure. */
export function statusDocument(status: Status, view: ClusterView | undefined): StatusDocument {
  return view === undefined
    ? status
    : { ...status, ...view, cluster: { ...status.cluster, ...view.cluster } };
}

/**
 * The cluster as the resources show it. Pure.
 *
 * @param nowMs monotonic, of the same clock as the resources' times
 * @param now the same moment as a time of day
 */
export function viewOf(snapshot: ClusterSnapshot, nowMs: number, now: Date): ClusterView {
  const { consensus, gossip, mesh } = snapshot;
  const isoOf = wallTimes(nowMs, now);
  const members = membersOf(snapshot, isoOf);
  const nameOf = (id: string | undefined) =>
    id && (members.find((member) => member.id === id)?.name ?? id.slice(0, 8));
  const alive = members.filter(({ status }) => status === 'alive');
  const genesis = consensus?.genesis;
  return {
    cluster: {
      uuid: genesis?.uuid,
      founder: genesis?.founder,
      confirmed: consensus?.confirmed ?? false,
      expect: genesis?.expect,
      ...(snapshot.keyFingerprint === undefined ? {} : { keyFingerprint: snapshot.keyFingerprint }),
    },
    gossip: {
      running: gossip?.running ?? false,
      advertise: gossip?.advertise,
      alive: alive.length,
      failed: members.filter(({ status }) => status === 'failed').length,
    },
    mesh: {
      ready: mesh?.ready ?? false,
      driver: mesh?.driver,
      address: mesh?.address,
      mtu: mesh?.mtu,
      peers: mesh?.peers.length ?? 0,
      handshakes:
        mesh?.peers.filter(({ handshakeAge = Number.POSITIVE_INFINITY }) => handshakeAge <= SESSION_SECONDS)
          .length ?? 0,
    },
    consensus: {
      place: consensus?.place ?? 'none',
      quorum: consensus?.quorum ?? false,
      leader: nameOf(consensus?.leader),
      leaderId: consensus?.leader,
      voters: consensus?.voters ?? [],
      votersAlive: alive.filter(({ id }) => consensus?.voters.includes(id)).length,
      learners: consensus?.learners ?? [],
      databaseBytes: consensus?.databaseBytes,
      quotaBytes: consensus?.quotaBytes,
      alarms: consensus?.alarms ?? [],
      ...(consensus?.snapshot === undefined ? {} : { snapshot: agedSnapshot(consensus.snapshot, now) }),
    },
    timers: snapshot.timers && {
      ...snapshot.timers,
      restarting: nameOf(snapshot.registry?.timers?.turn),
      agreed: snapshot.registry?.timers?.agreed?.step,
      answerMs: stepOf(slowestOf([snapshot.timers.step, snapshot.timers.need]) ?? snapshot.timers.step)
        .answerMs,
    },
    ...admissionOf(snapshot),
    members,
    roles: rolesOf(snapshot, nameOf, isoOf),
    workloads: workloadsOf(snapshot, isoOf),
    ...(snapshot.notes?.length ? { notes: snapshot.notes } : {}),
    refusals: snapshot.refusals ?? [],
    events: snapshot.events ?? [],
  };
}

type SnapshotFacts = NonNullable<Consensus['snapshot']>;

/** The clock may have been set: a negative age is ignored. */
function agedSnapshot(snapshot: SnapshotFacts, now: Date) {
  if (snapshot.takenAt === undefined) return snapshot;
  const ageSeconds = Math.round((now.getTime() - Date.parse(snapshot.takenAt)) / 1000);
  return { ...snapshot, ageSeconds: Math.max(0, ageSeconds) };
}

/** All nodes that gossip or the registry lists, evicted ones too; by name. */
function membersOf(snapshot: ClusterSnapshot, isoOf: (ms: number) => string): MemberView[] {
  const cards = cardsById(
    snapshot.ownCard === undefined ? [] : [snapshot.ownCard],
    snapshot.cards,
    snapshot.registry?.nodes,
  );
  const gossiped = new Map((snapshot.gossip?.members ?? []).map((member) => [member.id, member]));
  const labels = nodeLabels(snapshot.registry);
  const self = snapshot.ownCard && shownCard(snapshot.ownCard)?.id;
  const { evicted = [], evictedNames = {} } = snapshot.registry ?? {};
  const ids = new Set([
    ...gossiped.keys(),
    ...labels.keys(),
    ...evicted,
    ...(self === undefined ? [] : [self]),
  ]);
  const members = [...ids].map((id): MemberView => {
    const known = cards.get(id);
    const member = gossiped.get(id);
    const held = snapshot.registry?.holders.filter((holder) => holder.id === id) ?? [];
    return {
      id,
      name: known?.name ?? evictedNames[id] ?? id.slice(0, 8),
      self: id === self,
      status: member?.status ?? 'absent',
      since: member && isoOf(member.sinceMs),
      lanAddress: member?.address ?? known?.addresses[0],
      meshAddress: known?.meshAddress,
      place: placeOf(snapshot, id, labels.has(id)),
      leader: snapshot.consensus?.leader === id,
      ...(snapshot.core && { core: snapshot.core.includes(id) }),
      evicted: evicted.includes(id),
      roles: held.map(({ role }) => role).sort(),
      labels: labels.get(id) ?? {},
      agent: known?.versions.agent,
      image: known?.versions.image,
    };
  });
  return members.sort((a, b) => (a.name === b.name ? (a.id < b.id ? -1 : 1) : a.name < b.name ? -1 : 1));
}

function placeOf({ consensus }: ClusterSnapshot, id: string, registered: boolean): Place {
  if (consensus?.voters.includes(id)) return 'voter';
  if (consensus?.learners.includes(id)) return 'learner';
  return registered ? 'client' : 'none';
}

/** A later source wins: what the registry says is older than what a card says. */
function cardsById(
  own: readonly SignedCard[],
  cards: readonly KnownCard[] = [],
  nodes: readonly RegisteredNode[] = [],
): Map<string, Card> {
  const all = [...nodes.map(({ signed }) => signed), ...cards.map(({ signed }) => signed), ...own];
  return new Map(all.flatMap((signed) => shownCard(signed) ?? []).map((card) => [card.id, card]));
}

function admissionOf({ registry }: ClusterSnapshot): Pick<ClusterView, 'admission'> {
  if (registry?.admission === undefined) return {};
  const waiting = (registry.waiting ?? []).flatMap(({ name, address, admitted }) =>
    admitted ? [] : [{ name, address }],
  );
  return {
    admission: {
      state: registry.locksOut ? 'closing' : registry.admission.closed ? 'closed' : 'open',
      waiting,
    },
  };
}

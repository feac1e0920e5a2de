import type { Outcome } from '../engine/controller.ts';
import type { Consensus, KnownCard, Place } from '../engine/resources.ts';
import { peerUrlOf, QUOTA_BYTES } from '../etcd/config.ts';
import type { Durable } from '../genesis/durable.ts';
import type { FoundingView } from '../genesis/founding.ts';
import type { Observation } from '../genesis/observation.ts';
import { conditionsOf } from './conditions.ts';
import { idBehind, reachable } from './endpoints.ts';
import type { Inputs } from './inputs.ts';
import type { MemberView } from './member.ts';
import { endpointsOf } from './member-status.ts';
import { CALM_MS, SOON_MS } from './pace.ts';
import type { SnapshotState } from './snapshot-keeper.ts';

/** What the other controllers learn before there is a cluster. */
const NO_CLUSTER: Consensus = {
  confirmed: false,
  place: 'none',
  quorum: false,
  voters: [],
  learners: [],
  endpoints: [],
  alarms: [],
};

/** Of a node that an operator made leave. */
export const LEFT: Outcome = {
  outputs: { consensus: NO_CLUSTER },
  conditions: [
    {
      code: 'consensus.left',
      state: 'waiting',
      summary: 'this node has left its cluster',
      endedBy: 'run node-agent join ADDRESS to rejoin, or node-agent reset --yes to make this a new node',
    },
  ],
  againMs: CALM_MS,
};

/** Of a new node with the key of a closed cluster: without the core secret it can found none. */
export const NO_CORE_NODE: Outcome = {
  outputs: { consensus: NO_CLUSTER },
  conditions: [
    {
      code: 'consensus.closed-key',
      state: 'waiting',
      summary: 'looking for the closed cluster that this key belongs to',
      endedBy:
        'start that cluster, or run node-agent join ADDRESS; a new cluster needs a new key: clusteros-build init',
    },
  ],
  againMs: SOON_MS,
};

/** All that one pass has found out. */
interface PassFacts {
  readonly inputs: Inputs;
  readonly durable: Durable;
  readonly observation: Observation;
  readonly founding: FoundingView;
  readonly member: MemberView;
  /** The current CA keys are in use here. */
  readonly applied: boolean;
  readonly tls: Consensus['tls'];
  readonly snapshot: SnapshotState;
  readonly databaseBytes?: number | undefined;
}

/** What the other controllers and the operator learn. Pure. */
export function outcomeOf(facts: PassFacts) {
  const { inputs, durable, observation, founding, member, snapshot } = facts;
  const { members, remembered } = member.look;
  const { peer_port: peerPort, client_port: clientPort } = inputs.settings.consensus;
  return {
    outputs: { consensus: consensusOf(facts) },
    conditions: conditionsOf({
      ...{ durable, observation, founding, snapshot, peerPort, clientPort },
      ...{ joining: member.joining, unit: member.unit, alarms: member.alarms },
      meshReady: inputs.mesh?.ready === true,
      quorum: members !== undefined,
      quorumLostMs: member.quorumLostMs,
      hadQuorum: member.hadQuorum,
      members: members ?? remembered,
      nameOf: (id) => (id === inputs.self ? 'this node' : nameIn(inputs.cards, id)),
      versions: versionsIn(inputs.cards, durable, member),
    }),
  } satisfies Outcome;
}

/** Nothing is under way that the next look would carry on. Pure. */
export function isCalm({
  durable,
  member,
  applied,
}: Pick<PassFacts, 'durable' | 'member' | 'applied'>): boolean {
  const { look, joining, membership } = member;
  const settled = joining.kind === 'run' || joining.kind === 'client';
  const changes = membership !== undefined && membership.kind !== 'calm';
  return look.members !== undefined && settled && !changes && applied && durable.confirmed === true;
}

/** What the other controllers learn. Pure. */
function consensusOf({ durable, member: seen, inputs, tls, snapshot, databaseBytes }: PassFacts): Consensus {
  const { genesis, confirmed = false, clusterId } = durable;
  if (genesis === undefined) return NO_CLUSTER;
  const { members, remembered, leader } = seen.look;
  const known = members ?? remembered;
  const own = known.find(({ name }) => name === inputs.self);
  const joining = known.flatMap(({ name, peerUrls: [url = ''] }) => (name === '' && idAt(inputs, url)) || []);
  const place: Place = own === undefined ? 'client' : own.learner ? 'learner' : 'voter';
  const quorum = members !== undefined;
  const names = (learner: boolean) =>
    known
      .filter((member) => member.learner === learner && member.name !== '')
      .map(({ name }) => name)
      .sort();
  return {
    genesis,
    confirmed,
    place: clusterId === undefined && own === undefined ? 'none' : place,
    runsEtcd: seen.unit.state === 'running',
    quorum,
    leader: quorum ? leader : undefined,
    voters: names(false),
    learners: names(true),
    endpoints: clusterId === undefined ? [] : reachable(endpointsOf(known), inputs),
    ...(inputs.isRelayed && { isRelayed: true }),
    ...(joining.length > 0 && { joining }),
    tls,
    databaseBytes,
    quotaBytes: QUOTA_BYTES,
    alarms: seen.alarms,
    ...(seen.timers === undefined ? {} : { timers: seen.timers }),
    lastVoters: durable.voters ?? [],
    ...(durable.follow === undefined ? {} : { follow: durable.follow }),
    ...(snapshot.keeps ? { snapshot: { takenAt: snapshot.newest?.takenAt, failed: snapshot.failed } } : {}),
  };
}

function idAt(inputs: Inputs, peerUrl: string): string | undefined {
  const own = peerUrlOf(inputs.mesh?.address ?? '', inputs.settings.consensus.peer_port);
  return peerUrl === own ? inputs.self : idBehind(inputs, peerUrl);
}

/** The releases of etcd in our cluster, by node id. Pure. */
function versionsIn(
  cards: readonly KnownCard[],
  { genesis }: Durable,
  seen: MemberView,
): Map<string, string> {
  const known = cards
    .filter(({ card }) => genesis !== undefined && card.genesis?.uuid === genesis.uuid)
    .map(({ card }) => [card.id, card.versions.etcd] as const);
  const own = seen.look.local && seen.look.status ? [['this node', seen.look.status.version] as const] : [];
  return new Map([...known, ...own]);
}

function nameIn(cards: readonly KnownCard[], id: string): string {
  return cards.find(({ card }) => card.id === id)?.card.name ?? id;
}

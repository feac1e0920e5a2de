import type { Settings } from '../../base/config/settings.ts';
import type { Card, Genesis } from '../../base/records/card.ts';
import type { Contact, Gossip, KnownCard, Mesh } from '../engine/resources.ts';
import { isSignedGenesis } from './genesis-record.ts';

/** What a node sees when it decides. Times are monotonic ms of this agent. */
export interface Observation {
  readonly self: string;
  readonly nowMs: number;
  /** Since when others could be seen; time in which this agent did not come to look does not count. */
  readonly startedMs: number;
  readonly expect?: number | undefined;
  readonly bootstrap: boolean;
  /** Machines to join were named. */
  readonly joins: boolean;
  /** One of them has not been met. */
  readonly unmetJoin?: boolean;
  /** Ids of the other nodes that are here now, proven. */
  readonly present: readonly string[];
  /** A node with our key sends beacons but has not authenticated yet. */
  readonly unproven?: boolean;
  /** When each other node was last here. Never since the start: absent. */
  readonly lastSeenMs: ReadonlyMap<string, number>;
  /** When a node last came. */
  readonly newestContactMs?: number | undefined;
  /** Ids of all other nodes that we ever heard of and that have not left, here or not: cards are passed on and kept. */
  readonly known: readonly string[];
  /** When we last heard of a new one. */
  readonly knownGrewMs?: number | undefined;
  /** The geneses in verified cards of others. */
  readonly geneses: readonly SeenGenesis[];
}

export interface SeenGenesis {
  readonly genesis: Genesis;
  /** Ids of the nodes whose newest card carries it, sorted. */
  readonly carriers: readonly string[];
}

/** Combines discovery, gossip and mesh into the input of genesis.ts, and remembers when each node was last present. */
interface Observer {
  look(inputs: ObservationInputs): Observation;
}

export interface ObservationInputs {
  readonly self: string;
  readonly nowMs: number;
  readonly settings: Pick<Settings, 'consensus' | 'discovery'>;
  readonly cards: readonly KnownCard[];
  readonly contacts?: readonly Contact[] | undefined;
  /** Our own: the machines to join may be named in the one seed of all. */
  readonly addresses?: readonly string[] | undefined;
  readonly gossip?: Gossip | undefined;
  readonly mesh?: Mesh | undefined;
  readonly evicted: readonly string[];
}

const PROVEN_MS = 30_000;
const HANDSHAKE_S = 180;
/** A beacon that was heard longer ago says nothing. */
const HEARD_MS = 30_000;
/** Between two looks; what is longer was spent otherwise, on a machine with too much to do. */
const LONGEST_LOOK_MS = 1_000;

/** @param startedMs monotonic ms since when others could be seen */
export function createObserver(startedMs: number): Observer {
  const lastSeenMs = new Map<string, number>();
  const verdicts = new Map<string, boolean>();
  let before = new Set<string>();
  let newestContactMs: number | undefined;
  const heardOf = new Set<string>();
  let knownGrewMs: number | undefined;
  let [lookedMs, lastLookMs] = [0, startedMs];

  /** The same genesis comes again in every look: its signature is checked once. */
  const isVerified = (value: unknown): value is Genesis => {
    const text = JSON.stringify(value);
    const known = verdicts.get(text);
    if (known !== undefined) return known;
    if (verdicts.size > 200) verdicts.clear();
    const verdict = isSignedGenesis(value);
    verdicts.set(text, verdict);
    return verdict;
  };

  return {
    look({ self, nowMs, settings, cards, contacts = [], addresses = [], gossip, mesh, evicted }) {
      lookedMs += Math.min(nowMs - lastLookMs, LONGEST_LOOK_MS);
      lastLookMs = nowMs;
      const others = cards.filter(({ card }) => card.id !== self && !evicted.includes(card.id));
      const here = others.filter(presenceAt(nowMs, gossip, mesh));
      const present = here.map(({ card }) => card.id);
      for (const id of present) lastSeenMs.set(id, nowMs);
      const isHere = new Set(present);
      if (present.some((id) => !before.has(id))) newestContactMs = nowMs;
      before = isHere;
      const met = [...addresses, ...here.flatMap(({ card }) => card.addresses)];
      const joined = contacts.filter(({ via }) => via === 'join');
      const left = new Set(gossip?.members.filter(({ status }) => status === 'left').map(({ id }) => id));
      const known = others.map(({ card }) => card.id).filter((id) => !left.has(id));
      if (known.some((id) => !heardOf.has(id))) knownGrewMs = nowMs;
      for (const id of known) heardOf.add(id);
      return {
        self,
        nowMs,
        startedMs: nowMs - lookedMs,
        expect: settings.consensus.expect,
        bootstrap: settings.consensus.bootstrap,
        joins: settings.discovery.join.length > 0,
        unmetJoin:
          joined.some(({ address }) => !met.includes(address)) ||
          // A name that leads nowhere yet, such as that of a machine which is still off.
          joined.length < settings.discovery.join.length,
        present,
        unproven: contacts.some(
          ({ via, id, heardMs }) =>
            via === 'beacon' &&
            nowMs - heardMs <= HEARD_MS &&
            id !== undefined &&
            id !== self &&
            !isHere.has(id) &&
            !evicted.includes(id),
        ),
        lastSeenMs: new Map(lastSeenMs),
        newestContactMs,
        known,
        knownGrewMs,
        geneses: genesesIn(
          others.map(({ card }) => card),
          isVerified,
        ),
      };
    },
  };
}

/** Proven over the peer channel a moment ago; or alive in Serf, and a peer in the mesh that has answered. Pure. */
export function presenceAt(
  nowMs: number,
  gossip: Gossip | undefined,
  mesh: Mesh | undefined,
): (known: KnownCard) => boolean {
  const statuses = new Map(gossip?.members.map(({ id, status }) => [id, status]));
  const ages = new Map(mesh?.peers.map(({ id, handshakeAge }) => [id, handshakeAge]));
  return ({ card, provenMs }) => {
    const status = statuses.get(card.id);
    if (status !== undefined && status !== 'alive') return false;
    if (provenMs !== undefined && nowMs - provenMs <= PROVEN_MS) return true;
    const age = ages.get(card.id);
    return status !== undefined && age !== undefined && age <= HANDSHAKE_S;
  };
}

function genesesIn(cards: readonly Card[], isVerified: (value: unknown) => value is Genesis): SeenGenesis[] {
  const found = new Map<string, { genesis: Genesis; carriers: string[] }>();
  for (const { id, genesis } of cards) {
    if (genesis === undefined || !isVerified(genesis)) continue;
    const entry = found.get(genesis.uuid) ?? { genesis, carriers: [] };
    entry.carriers.push(id);
    found.set(genesis.uuid, entry);
  }
  return [...found.values()].map(({ genesis, carriers }) => ({ genesis, carriers: carriers.sort() }));
}

import { AgentError } from '../../base/errors.ts';
import type { Log } from '../../base/log.ts';
import type { Identity } from '../../node/identity/identity.ts';
import type { ClusterKey, NextKey } from '../../node/identity/key-uses.ts';
import { fingerprint, wireguardKeys } from '../../node/identity/keys.ts';
import {
  type Asked,
  afterAsking,
  candidatesOf,
  describeAsked,
  keepAsked,
  planAsking,
  type Target,
  targetKey,
} from '../admission/ask-members.ts';
import type { AddressHeard } from '../discovery/addresses-heard.ts';
import { REKEY } from '../discovery/channel/answering.ts';
import type { PeerChannel } from '../discovery/channel/channel.ts';
import type { Controller, FoundCondition, Outcome, View } from '../engine/controller.ts';
import type { KnownCard } from '../engine/resources.ts';
import type { Events } from '../events/recorder.ts';
import { presenceAt } from '../genesis/observation.ts';
import type { KeyHolder } from './held-keys.ts';
import { type LastVoters, majorityOf } from './last-voters.ts';
import { believed, catchUp, type Given, keyToAskWith, readGiven } from './rekey.ts';
import { isPast } from './rotation.ts';

interface RekeyDeps {
  readonly keys: KeyHolder;
  readonly channel: Pick<PeerChannel, 'call'>;
  readonly voters: LastVoters;
  readonly addressesHeard: () => readonly AddressHeard[];
  readonly events: Pick<Events, 'record'>;
  readonly log: Log;
  /** Monotonic ms. */
  readonly now: () => number;
  /** In [0, 1), to spread load. */
  readonly random: () => number;
  /** The node holds another key now. */
  readonly replaced: () => void;
}

/** A node that has just started is cut off for a while. */
const SHUT_MS = 8_000;
const NOTE_MS = 30_000;

/**
 * Gets the new key for a former member that no majority answers, and that hears no node, hears nodes with another
 * key, or was left behind in the middle of a change.
 */
export function rekeyController(deps: RekeyDeps): Controller {
  const { keys, now, random } = deps;
  let shutMs: number | undefined;
  let asked = new Map<string, Asked>();
  const given = new Map<string, Given>();

  const ask = async (target: Target, identity: Identity, held: ClusterKey): Promise<void> => {
    const called = await deps.channel.call(target, REKEY, {}, { replaced: fingerprint(keyToAskWith(held)) });
    const got = readGiven(called.answer, wireguardKeys(identity.seed).privateKey);
    const id = called.peer?.id;
    // A cluster that was begun again from older data still has its old rotation.
    const past = got !== undefined && isPast({ id: got.rotation, number: got.number }, held.reached);
    if (got !== undefined && id !== undefined && !past) given.set(id, got);
    const reason =
      got === undefined
        ? (called.refused?.reason ?? called.failed ?? 'its answer holds no key for this node')
        : `it gave the key ${fingerprint(got.key)}, in phase ${got.phase}`;
    asked.set(targetKey(target), afterAsking(asked.get(targetKey(target)), reason, now(), random()));
  };

  const take = async (before: ClusterKey, next: NextKey, { rotation, number }: Given): Promise<void> => {
    await keys.reach({ id: rotation, number });
    if (next.phase === 'drop') await keys.adopt(next);
    else await keys.holdNext(next);
    const details = { from: fingerprint(before.current), to: fingerprint(next.key) };
    deps.log.info('received the new cluster key', details);
    deps.events.record({
      kind: 'key.taken',
      summary: `this node missed a key rotation and received the new cluster key (${details.to})`,
      details,
    });
    asked.clear();
    given.clear();
    deps.replaced();
  };

  return {
    name: 'rekey',
    inputs: ['facts', 'gossip', 'cards', 'consensus', 'contacts', 'mesh'],
    outputs: [],
    async reconcile(view): Promise<Outcome> {
      const identity = view.get('facts')?.identity;
      const held = keys.now();
      if (!identity || identity instanceof AgentError || held === undefined) return {};
      const cards = view.get('cards') ?? [];
      const { quorum = false, voters: seen = [] } = view.get('consensus') ?? {};
      if (quorum) await deps.voters.note(seen, presentIn(view, now()));
      const ours = new Set([held.current, ...(held.next ? [held.next.key] : [])].map(fingerprint));
      const strange = deps.addressesHeard().filter((hint) => !ours.has(hint.fingerprint));
      const mayBeBehind = strange.length > 0 || held.next !== undefined || isAlone(view, identity.id);
      const isShut = isCutOff(view) && mayBeBehind;
      if (cards.length === 0 || !isShut) {
        shutMs = undefined;
        asked.clear();
        given.clear();
        // Who votes now may be believed a little later than it is seen.
        return quorum ? { againMs: NOTE_MS } : {};
      }
      shutMs ??= now();
      const leftMs = shutMs + SHUT_MS - now();
      if (leftMs > 0) return { againMs: leftMs };
      const candidates = candidatesOf(strange, contactsOf(view), cards.flatMap(placesOf));
      asked = keepAsked(asked, candidates);
      const { targets, againMs } = planAsking(candidates, asked, now());
      await Promise.all(targets.map((target) => ask(target, identity, held)));
      const voters = await deps.voters.now();
      const good = believed(given, voters, view.get('consensus')?.follow);
      // The keys as they are after the calls: the rotation may have gone on meanwhile.
      const next = good && catchUp(keys.now() ?? held, good);
      if (good !== undefined && next !== undefined) {
        await take(held, next, good);
        return { againMs };
      }
      const shut = strange.length > 0 || [...given.values()].some(({ key }) => !ours.has(fingerprint(key)));
      return { conditions: shut ? [waiting(held.current, asked, voters.map(nameIn(cards)))] : [], againMs };
    },
  };
}

/** We were in a cluster, and no majority of it answers. A present node may be an evicted one with our key. */
function isCutOff(view: View): boolean {
  const consensus = view.get('consensus');
  return consensus?.genesis !== undefined && !consensus.quorum;
}

function isAlone(view: View, self: string): boolean {
  const members = view.get('gossip')?.members ?? [];
  return !members.some(({ id, status }) => id !== self && status === 'alive');
}

function contactsOf(view: View): Target[] {
  return (view.get('contacts') ?? []).map(({ address, peerPort }) => ({ address, port: peerPort }));
}

function nameIn(cards: readonly KnownCard[]): (id: string) => string {
  return (id) => cards.find(({ card }) => card.id === id)?.card.name ?? id.slice(0, 8);
}

/** Nodes that have just proven their mesh key or private key, not those known only by a beacon or Serf. */
function presentIn(view: View, nowMs: number): Set<string> {
  const cards = view.get('cards') ?? [];
  const here = cards.filter(presenceAt(nowMs, view.get('gossip'), view.get('mesh')));
  return new Set(here.map(({ card }) => card.id));
}

function placesOf({
  card,
  address,
}: {
  card: { addresses: readonly string[]; ports: { peer: number } };
  address?: string | undefined;
}): Target[] {
  const addresses = address === undefined ? card.addresses.slice(0, 2) : [address];
  return addresses.map((one) => ({ address: one, port: card.ports.peer }));
}

function waiting(key: Buffer, asked: ReadonlyMap<string, Asked>, voters: readonly string[]): FoundCondition {
  const from =
    voters.length === 0
      ? ''
      : `start ${majorityOf(voters)} of ${voters.join(', ')} (the last known voters), which must send the same key; `;
  return {
    code: 'key.replaced',
    state: 'waiting',
    summary: `waiting for the new cluster key: other nodes no longer use this node's key (${fingerprint(key)})`,
    evidence: describeAsked(asked),
    endedBy: `${from}run node-agent recover --follow NODE if the cluster was recovered there; or write the output of node-agent key show on a member to /var/lib/clusteros/cluster.key`,
  };
}

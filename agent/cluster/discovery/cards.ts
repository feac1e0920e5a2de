import { AgentError } from '../../base/errors.ts';
import { lastResult } from '../../base/last-result.ts';
import type { Log } from '../../base/log.ts';
import { conditionOf } from '../../node/status/status.ts';
import type { Controller, Outcome, View } from '../engine/controller.ts';
import type { KnownCard, Resources } from '../engine/resources.ts';
import { FEW_NODES, restFor } from '../engine/rest.ts';
import { type CallResult, createCaller } from './caller.ts';
import { type Call, type CallInputs, callKey } from './calls.ts';
import { verifyCard } from './card.ts';
import { answerCards, askForCards } from './card-exchange.ts';
import { createCardSaver, loadCards, SAVE_MS } from './cards-file.ts';
import type { PeerChannel } from './channel/channel.ts';
import type { Refused } from './channel/envelope.ts';
import type { ChannelSelf, Peer } from './channel/types.ts';
import { type CardTable, isNewProof, learn, without } from './known-cards.ts';
import type { Liveness } from './liveness.ts';
import type { Refusals } from './refusals.ts';
import { createVerified } from './verified.ts';

interface CardsDeps {
  readonly stateFolder: string;
  readonly log: Log;
  readonly now: () => number;
  readonly random: () => number;
  readonly channel: PeerChannel;
  readonly self: () => ChannelSelf | undefined;
  readonly liveness: Liveness;
  readonly refusals: Refusals;
  /** {@link Cards.ownSequence} or {@link Cards.asked} has changed. */
  readonly onPast?: () => void;
}

export interface Cards {
  readonly controller: Controller;
  /** The final check of an authenticated peer: it counts as present, or is refused. */
  admit(peer: Peer): Promise<Refused | undefined>;
  /** Drops all cards. Nodes with this node's key show theirs again. */
  forget(): void;
  /** The highest sequence of our own cards that others have shown us; 0 when none. */
  ownSequence(): number;
  /** Whether a node has accepted our identity in this run, and how many cards of others there are. */
  asked(): { readonly answered: boolean; readonly known: number | undefined };
}

/** Others answer only those who show a card. */
const NO_CARD_MS = 5_000;
/** A node writes its card to the registry within this time, once the voters have it. */
const REGISTRY_MS = 4_000;

/** Writes `cards`: asks contacts and members for their cards, answers the same question, keeps the newest. */
export function createCards(deps: CardsDeps): Cards {
  const { log, now, channel } = deps;
  let table: CardTable = new Map();
  let loaded = false;
  let ownSequence = 0;
  let answered = false;
  /** A report says that our identity is in use elsewhere: then no answer of another node settles it. */
  let disputed = false;
  /** The registry brings the cards of all members. */
  let hasRegistry = false;
  let nudge = () => {};
  const verified = createVerified();
  const sorted = lastResult((cards: CardTable) =>
    [...cards.keys()].sort().map((id) => cards.get(id) as KnownCard),
  );
  const patienceMs = REGISTRY_MS * (1 + deps.random());
  const ending = new AbortController();
  const saver = createCardSaver(deps.stateFolder, now);

  const take = (value: unknown, from: string | 'registry' | 'disk'): void => {
    const self = deps.self();
    if (self === undefined || verified.has(value)) return;
    const keys = from === 'registry' ? 'trusted' : self.keys.map(({ card }) => card);
    const { known, refused } = verifyCard(value, { keys, range: self.range });
    if (refused) {
      // A newer agent passes on what it can read: that is no fault, and the last card that we could read stays.
      if (from !== 'disk' && from !== 'registry' && refused.code !== 'newer') {
        deps.refusals.record(from, refused.code, `it relayed a card that was refused: ${refused.reason}`);
      }
      return;
    }
    if (self.evicted.has(known.card.id) && known.card.id !== self.identity.id) return;
    verified.add(known);
    if (known.card.id !== self.identity.id) table = learn(table, known, undefined);
    else if (known.card.sequence > ownSequence) {
      ownSequence = known.card.sequence;
      deps.onPast?.();
    }
  };

  channel.handle('card', async (peer, body) => answerCards(table, deps.self(), peer, body));

  const exchange = async (target: Call): Promise<CallResult> => {
    const asked = await askForCards(
      (body) => channel.call(target, 'card', body, { signal: ending.signal }),
      () => ({ table, self: deps.self(), needsNoOthers: answered && hasRegistry }),
      (card) => take(card, target.address),
    );
    if (asked.failed !== undefined) log.debug('no card', { peer: callKey(target), reason: asked.failed });
    disputed ||= asked.disputed;
    if (asked.complete && !answered) deps.onPast?.();
    answered ||= asked.complete;
    return asked.result;
  };
  const caller = createCaller({ exchange, ended: () => nudge(), log, now, random: deps.random });

  return {
    forget() {
      table = new Map();
      verified.clear();
      nudge();
    },
    ownSequence: () => ownSequence,
    asked: () => ({ answered: answered && !disputed, known: loaded ? table.size : undefined }),
    async admit(peer) {
      const refused = await deps.liveness.check(peer);
      if (refused) return refused;
      // A clone that stays out of the cluster is answered, but does not count as the node.
      if (peer.card && peer.signed && peer.hash && !peer.standing.duplicate) {
        const believed = { card: peer.card, signed: peer.signed, hash: peer.hash };
        const proof = { address: peer.address, nowMs: now() };
        if (!isNewProof(table, believed, proof)) return undefined;
        verified.add(believed);
        table = learn(table, believed, proof);
        nudge();
      }
      return undefined;
    },
    controller: {
      name: 'cards',
      inputs: ['contacts', 'gossip', 'registry', 'ownCard', 'facts'],
      outputs: ['cards'],
      whileHalted: true,
      reads: ({ get }) => [
        ...[get('contacts'), get('gossip'), get('ownCard'), get('facts')],
        get('registry')?.nodes,
        get('registry')?.evicted,
      ],
      async reconcile(view): Promise<Outcome> {
        nudge = view.nudge;
        const self = deps.self();
        const settings = view.get('facts')?.settings.settings;
        const [key] = self?.keys ?? [];
        if (self === undefined || key === undefined || settings === undefined) return {};
        if (!loaded) {
          loaded = true;
          for (const card of await loadCards(deps.stateFolder, log)) take(card, 'disk');
          saver.loaded(table, key);
          deps.onPast?.();
        }
        for (const { signed } of view.get('registry')?.nodes ?? []) take(signed, 'registry');
        const all = table;
        table = without(table, new Set([...self.evicted, self.identity.id]));
        // The card of a node that is readmitted is taken again.
        if (table !== all) verified.clear();
        const { confirmed, quorum, place } = view.get('consensus') ?? {};
        hasRegistry = confirmed === true && quorum === true && view.get('registry') !== undefined;
        // A newcomer needs the voters first, and cannot answer hundreds of calls at once.
        const isPatient = answered && hasRegistry && place === 'client' && table.size >= FEW_NODES;
        const situation = { ...inputsOf(view), ownId: self.identity.id, cards: table, unanswered: !answered };
        const againMs =
          self.card === undefined
            ? NO_CARD_MS
            : caller.callDue({
                ...situation,
                peerPort: settings.discovery.port,
                patienceMs: isPatient ? patienceMs : 0,
              });
        return {
          outputs: { cards: sorted(table) },
          restMs: restFor(table.size),
          ...(await saved(() => saver.save(table, key), againMs)),
        };
      },
      async close() {
        ending.abort();
        const [key] = deps.self()?.keys ?? [];
        if (key === undefined) return;
        await saver
          .save(table, key, true)
          .catch((error) => log.warning('cannot save the cards', { reason: String(error) }));
      },
    },
  };
}

/** A full disk must not keep the cards from those who need them. */
async function saved(
  save: () => Promise<number | undefined>,
  againMs: number,
): Promise<Pick<Outcome, 'againMs' | 'conditions'>> {
  try {
    return { againMs: Math.min(againMs, (await save()) ?? againMs) };
  } catch (error) {
    if (!(error instanceof AgentError)) throw error;
    return {
      againMs: Math.min(againMs, SAVE_MS),
      conditions: [conditionOf(error)],
    };
  }
}

function inputsOf(view: View): Pick<CallInputs, 'contacts' | 'members'> {
  const gossip: Resources['gossip'] | undefined = view.get('gossip');
  return { contacts: view.get('contacts') ?? [], members: gossip?.members ?? [] };
}

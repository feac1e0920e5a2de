import { AgentError } from '../../base/errors.ts';
import type { Log } from '../../base/log.ts';
import { conditionOf } from '../../node/status/status.ts';
import type { Controller, Outcome, View } from '../engine/controller.ts';
import type { Resources } from '../engine/resources.ts';
import { FEW_NODES, restFor } from '../engine/rest.ts';
import { type CallResult, createCaller } from './caller.ts';
import { type Call, type CallInputs, callKey } from './calls.ts';
import { answerCards, askForCards } from './card-exchange.ts';
import { createCardStore } from './card-store.ts';
import { createCardSaver, loadCards, SAVE_MS } from './cards-file.ts';
import type { PeerChannel } from './channel/channel.ts';
import type { Refused } from './channel/envelope.ts';
import type { ChannelSelf, Peer } from './channel/types.ts';
import type { Liveness } from './liveness.ts';
import type { Refusals } from './refusals.ts';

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
  const store = createCardStore(deps);
  let loaded = false;
  let answered = false;
  /** A report says that our identity is in use elsewhere: then no answer of another node settles it. */
  let disputed = false;
  /** The registry brings the cards of all members. */
  let hasRegistry = false;
  let nudge = () => {};
  const patienceMs = REGISTRY_MS * (1 + deps.random());
  const ending = new AbortController();
  const saver = createCardSaver(deps.stateFolder, now);

  channel.handle('card', async (peer, body) => answerCards(store.table(), deps.self(), peer, body));

  const exchange = async (target: Call): Promise<CallResult> => {
    const asked = await askForCards(
      (body) => channel.call(target, 'card', body, { signal: ending.signal }),
      () => ({ table: store.table(), self: deps.self(), needsNoOthers: answered && hasRegistry }),
      (card) => store.take(card, target.address),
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
      store.clear();
      nudge();
    },
    ownSequence: store.ownSequence,
    asked: () => ({ answered: answered && !disputed, known: loaded ? store.table().size : undefined }),
    async admit(peer) {
      const refused = await deps.liveness.check(peer);
      if (refused) return refused;
      // A clone that stays out of the cluster is answered, but does not count as the node.
      if (!peer.standing.duplicate && store.prove(peer, now())) nudge();
      return undefined;
    },
    controller: {
      name: 'cards',
      inputs: ['contacts', 'gossip', 'registry', 'ownCard', 'facts'],
      outputs: ['cards'],
      whileHalted: true,
      reads: partsRead,
      async reconcile(view): Promise<Outcome> {
        nudge = view.nudge;
        const self = deps.self();
        const settings = view.get('facts')?.settings.settings;
        const [key] = self?.keys ?? [];
        if (self === undefined || key === undefined || settings === undefined) return {};
        if (!loaded) {
          loaded = true;
          for (const card of await loadCards(deps.stateFolder, log)) store.take(card, 'disk');
          saver.loaded(store.table(), key);
          deps.onPast?.();
        }
        for (const { signed } of view.get('registry')?.nodes ?? []) store.take(signed, 'registry');
        store.drop(new Set([...self.evicted, self.identity.id]));
        const table = store.table();
        const { confirmed, quorum, place } = view.get('consensus') ?? {};
        hasRegistry = confirmed === true && quorum === true && view.get('registry') !== undefined;
        // A newcomer needs the voters first, and cannot answer hundreds of calls at once.
        const isPatient = answered && hasRegistry && place === 'client' && table.size >= FEW_NODES;
        const situation = { ...inputsOf(view), ownId: self.identity.id, cards: table, unanswered: !answered };
        const how = { peerPort: settings.discovery.port, patienceMs: isPatient ? patienceMs : 0 };
        const againMs = self.card === undefined ? NO_CARD_MS : caller.callDue({ ...situation, ...how });
        return {
          outputs: { cards: store.sorted() },
          restMs: restFor(table.size),
          ...(await saved(() => saver.save(store.table(), key), againMs)),
        };
      },
      async close() {
        ending.abort();
        const [key] = deps.self()?.keys ?? [];
        if (key === undefined) return;
        await saver
          .save(store.table(), key, true)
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

function partsRead({ get }: Pick<View, 'get'>): readonly unknown[] {
  const { nodes, evicted } = get('registry') ?? {};
  return [get('contacts'), get('gossip'), get('ownCard'), get('facts'), nodes, evicted];
}

function inputsOf(view: View): Pick<CallInputs, 'contacts' | 'members'> {
  const gossip: Resources['gossip'] | undefined = view.get('gossip');
  return { contacts: view.get('contacts') ?? [], members: gossip?.members ?? [] };
}

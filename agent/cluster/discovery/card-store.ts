import { lastResult } from '../../base/last-result.ts';
import type { KnownCard } from '../engine/resources.ts';
import { cardHash, verifyCard } from './card.ts';
import type { ChannelSelf, Peer } from './channel/types.ts';
import { type CardTable, isNewProof, learn, MOST_CARDS, without } from './known-cards.ts';
import type { Refusals } from './refusals.ts';

/** The cards that this node believes. Most of what is passed on was taken before, and needs no signature check. */
interface CardStore {
  table(): CardTable;
  /** By id; the same list while nothing changes. */
  sorted(): readonly KnownCard[];
  /** Verify and keep a card that another node at this address, the registry or the disk has passed on. */
  take(value: unknown, from: string | 'registry' | 'disk'): void;
  /** The node itself has shown its card. @returns whether the table has changed */
  prove(peer: Peer, nowMs: number): boolean;
  drop(ids: ReadonlySet<string>): void;
  clear(): void;
  /** The highest sequence of our own cards that others have shown us; 0 when none. */
  ownSequence(): number;
}

interface StoreDeps {
  readonly self: () => ChannelSelf | undefined;
  readonly refusals: Refusals;
  /** {@link CardStore.ownSequence} has risen. */
  readonly onPast?: () => void;
}

const LONGEST_BODY = 8_192;

export function createCardStore(deps: StoreDeps): CardStore {
  let table: CardTable = new Map();
  let ownSequence = 0;
  /** Hashes, also of our own and of replaced cards. */
  const verified = new Set<string>();
  const note = (hash: string) => {
    // Each node makes a new card each day.
    if (verified.size >= 2 * MOST_CARDS) verified.clear();
    verified.add(hash);
  };
  const sorted = lastResult((cards: CardTable) =>
    [...cards.keys()].sort().map((id) => cards.get(id) as KnownCard),
  );
  return {
    table: () => table,
    sorted: () => sorted(table),
    ownSequence: () => ownSequence,
    take(value, from) {
      const self = deps.self();
      if (self === undefined || (hasBody(value) && verified.has(cardHash(value)))) return;
      const keys = from === 'registry' ? 'trusted' : self.keys.map(({ card }) => card);
      const { known, refused } = verifyCard(value, { keys, range: self.range });
      if (refused) {
        // A newer agent passes on what it can read: that is no fault, and the last card that we could read stays.
        if (from !== 'disk' && from !== 'registry' && refused.code !== 'newer') {
          deps.refusals.record(from, refused.code, `it relayed a card that was refused: ${refused.reason}`);
        }
        return;
      }
      const { id, sequence } = known.card;
      if (id !== self.identity.id && self.evicted.has(id)) return;
      note(known.hash);
      if (id !== self.identity.id) table = learn(table, known, undefined);
      else if (sequence > ownSequence) {
        ownSequence = sequence;
        deps.onPast?.();
      }
    },
    prove({ card, signed, hash, address }, nowMs) {
      if (!card || !signed || !hash || !isNewProof(table, { card, signed, hash }, { address, nowMs }))
        return false;
      note(hash);
      table = learn(table, { card, signed, hash }, { address, nowMs });
      return true;
    },
    drop(ids) {
      const before = table;
      table = without(table, ids);
      // The card of a node that is readmitted is taken again.
      if (table !== before) verified.clear();
    },
    clear() {
      table = new Map();
      verified.clear();
    },
  };
}

function hasBody(value: unknown): value is { readonly body: string } {
  if (typeof value !== 'object' || value === null || !('body' in value)) return false;
  return typeof value.body === 'string' && value.body.length <= LONGEST_BODY;
}

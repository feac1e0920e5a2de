import * as path from 'node:path';
import * as z from 'zod';
import { AgentError } from '../../base/errors.ts';
import { files } from '../../base/host.ts';
import { lastResult } from '../../base/last-result.ts';
import type { Log } from '../../base/log.ts';
import { CARD_BYTES, renewMac } from './card.ts';
import type { DiscoveryKey } from './cluster-keys.ts';
import { type CardTable, digestOf, hashesOf, MOST_CARDS } from './known-cards.ts';

const schema = z.strictObject({
  version: z.literal(1).default(1),
  cards: z.array(z.unknown()).max(MOST_CARDS),
});
export const SAVE_MS = 5_000;
const LIMIT = MOST_CARDS * (CARD_BYTES * 2);

/** The cards of the last run, not verified yet; none when the file is missing or damaged. */
export async function loadCards(stateFolder: string, log: Log): Promise<readonly unknown[]> {
  try {
    const found = await files.readLimited(fileIn(stateFolder), LIMIT);
    if (found === undefined) return [];
    return schema.parse(JSON.parse(found.bytes.toString('utf8'))).cards;
  } catch (error) {
    // Everything in it is learned again from the first peer; ours to know, not to fail on.
    if (!(error instanceof AgentError || error instanceof SyntaxError || error instanceof z.ZodError)) {
      throw error;
    }
    log.warning('cannot read the saved cards', { reason: error.message.slice(0, 200) });
    return [];
  }
}

/** Keeps the cards on the disk, under the key that is in use. */
interface CardSaver {
  /** The disk has these already. */
  loaded(table: CardTable, key: DiscoveryKey): void;
  /**
   * Write them if they have changed, but not more often than every 5 s.
   *
   * @returns ms until they may be written; undefined when the disk has them
   * @throws AgentError
   */
  save(table: CardTable, key: DiscoveryKey, force?: boolean): Promise<number | undefined>;
}

export function createCardSaver(stateFolder: string, now: () => number): CardSaver {
  let savedMark = '';
  let savedMs = Number.NEGATIVE_INFINITY;
  const markOf = lastResult(
    (table: CardTable, key: DiscoveryKey) => `${key.fingerprint} ${digestOf(hashesOf(table))}`,
  );
  return {
    loaded(table, key) {
      savedMark = markOf(table, key);
    },
    async save(table, key, force = false) {
      const mark = markOf(table, key);
      if (mark === savedMark) return undefined;
      const waitMs = savedMs + SAVE_MS - now();
      if (waitMs > 0 && !force) return waitMs;
      const sorted = [...table].sort(([a], [b]) => (a < b ? -1 : 1));
      const cards = sorted.slice(0, MOST_CARDS).map(([, { signed }]) => renewMac(signed, key.card));
      await files.writeDurable(fileIn(stateFolder), `${JSON.stringify({ version: 1, cards })}\n`, 0o600);
      savedMark = mark;
      savedMs = now();
      return undefined;
    },
  };
}

function fileIn(stateFolder: string): string {
  return path.join(stateFolder, 'cards.json');
}

import { cardHash } from './card.ts';
import { type Believed, MOST_CARDS } from './known-cards.ts';

/** The cards that were taken before, also our own and replaced ones: most of what is passed on needs no signature check. */
interface Verified {
  has(value: unknown): boolean;
  add(card: Pick<Believed, 'hash'>): void;
  clear(): void;
}

const LONGEST_BODY = 8_192;

export function createVerified(): Verified {
  const hashes = new Set<string>();
  return {
    has(value) {
      if (typeof value !== 'object' || value === null || !('body' in value)) return false;
      const { body } = value;
      if (typeof body !== 'string' || body.length > LONGEST_BODY) return false;
      return hashes.has(cardHash(value as { body: string }));
    },
    add({ hash }) {
      // Each node makes a new card each day.
      if (hashes.size >= 2 * MOST_CARDS) hashes.clear();
      hashes.add(hash);
    },
    clear: () => hashes.clear(),
  };
}

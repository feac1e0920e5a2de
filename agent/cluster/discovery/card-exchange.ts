import { cardHash } from './card.ts';
import type { Called, ChannelSelf, Peer } from './channel/types.ts';
import {
  type CardTable,
  digestOf,
  exchangeSchema,
  hashesOf,
  type Page,
  pageOf,
  pageSchema,
} from './known-cards.ts';

/** Of one exchange: 2,000 cards need fewer. */
const MOST_PAGES = 64;

/** All cards that this node knows, its own included, in short: equal ones need no exchange. Pure. */
function ownDigest(table: CardTable, self: ChannelSelf | undefined): string {
  const hashes = hashesOf(table);
  return digestOf(self?.card === undefined ? hashes : [...hashes, cardHash(self.card)]);
}

/** The cards that another member lacks. Pure. */
export function answerCards(
  table: CardTable,
  self: ChannelSelf | undefined,
  { id, card }: Pick<Peer, 'id' | 'card'>,
  body: unknown,
): Page {
  const { data: asked } = exchangeSchema.safeParse(body ?? {});
  const [key] = self?.keys ?? [];
  if (asked === undefined || key === undefined || card === undefined) return { cards: [] };
  if (asked.digest === undefined || asked.digest === ownDigest(table, self)) return { cards: [] };
  return pageOf(table, { id, sequence: card.sequence }, asked.after, key.card);
}

interface Asked {
  readonly result: 'answered' | 'self' | 'failed';
  /** It gave all cards that it has for us. */
  readonly complete: boolean;
  /** It says that our identity is in use elsewhere. */
  readonly disputed: boolean;
  /** Why there was no answer. */
  readonly failed?: string | undefined;
}

/**
 * Get the cards that we lack from another node, page by page.
 *
 * @param known what we know now, which grows with each card that is taken. With `needsNoOthers` only the two nodes show
 *   their own cards, as a request without a digest gets no page.
 */
export async function askForCards(
  call: (body: object) => Promise<Called>,
  known: () => {
    readonly table: CardTable;
    readonly self: ChannelSelf | undefined;
    readonly needsNoOthers?: boolean;
  },
  take: (card: unknown) => void,
): Promise<Asked> {
  let after: string | undefined;
  let asked: Asked = { result: 'failed', complete: false, disputed: false };
  for (let page = 0; page < MOST_PAGES; page += 1) {
    const { table, self, needsNoOthers = false } = known();
    const body = needsNoOthers
      ? {}
      : { digest: ownDigest(table, self), ...(after === undefined ? {} : { after }) };
    const { peer, answer, refused, failed } = await call(body);
    if (refused?.code === 'self') return { ...asked, result: 'self' };
    if (peer === undefined) return { ...asked, disputed: refused?.code === 'duplicate', failed };
    asked = { ...asked, result: 'answered' };
    const { data: got } = pageSchema.safeParse(answer);
    for (const card of got?.cards ?? []) take(card);
    if (got !== undefined && got.next === undefined) return { ...asked, complete: true };
    if (got?.next === undefined || (after !== undefined && got.next <= after)) return asked;
    after = got.next;
  }
  return asked;
}

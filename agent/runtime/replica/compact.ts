import { hash } from 'node:crypto';
import type { Chain } from './chain.ts';
import { DRAFT_BYTES, encodePack, findPacks, type Pack, type PackHead } from './pack.ts';
import { chunksOf, treeAt } from './replay.ts';

/** Generations that stay as they were made, so that a damaged newest one leaves those before it. */
const KEPT = 8;
/** Less than this is not worth the work. */
const LEAST_BYTES = 8 * 2 ** 20;
/** A small pack costs a place in lists and a read as well. */
const PACK_BYTES = 8 * 1024;

/**
 * The pack with which a new chain should begin, when what came after the first whole state is more than twice as large.
 * Pure.
 */
export function compactFrom(
  packs: readonly { readonly head: PackHead; readonly length: number }[],
): number | undefined {
  const first = packs.findIndex(({ head }) => head.whole !== undefined);
  const live = packs.slice(0, first + 1).reduce((sum, { length }) => sum + length, 0);
  const later = packs.slice(first + 1).reduce((sum, { length }) => sum + Math.max(length, PACK_BYTES), 0);
  if (first < 0 || later <= 2 * Math.max(live, LEAST_BYTES)) return undefined;
  const wholes = packs.flatMap(({ head }, index) => (head.whole === undefined ? [] : [index]));
  const from = wholes.at(-KEPT);
  return from === undefined || from <= first ? undefined : from;
}

/**
 * Write the state with a pack as the beginning of an empty chain. The parts before its end have positions that say what
 * they hold: two nodes do this each in their own way, and one may begin what another goes on sending.
 *
 * @throws AgentError `replica.damaged`, `disk.full`
 */
export async function writeWhole(from: Chain, index: number, to: Chain): Promise<void> {
  const tree = await treeAt(from, index);
  const { at, whole } = from.packs[index]?.head ?? { at: '' };
  let after = '';
  let chunks: (readonly [string, Buffer])[] = [];
  let bytes = 0;
  const write = async (head: Pick<PackHead, 'at' | 'whole'>, changes: Pack['changes']) => {
    const pack = await encodePack({ head: { ...head, after }, changes, chunks });
    await to.append(pack, findPacks(pack).packs);
    [after, chunks, bytes] = [head.at, [], 0];
  };
  for await (const chunk of chunksOf(from, index, tree)) {
    chunks.push(chunk);
    bytes += chunk[1].length;
    if (bytes < DRAFT_BYTES) continue;
    const content = hash('sha256', [after, ...chunks.map(([name]) => name)].join(), 'base64url').slice(0, 16);
    await write({ at: `${at}/${content}` }, []);
  }
  await write({ at, whole }, [...tree.entries]);
}

import { count } from '../../base/plural.ts';
import type { Chain } from './chain.ts';
import { damaged } from './pack.ts';
import { applyChanges, emptyTree, type Tree, treeDigest } from './tree.ts';

/**
 * What the folder held with this pack, the last of a generation.
 *
 * @throws AgentError `replica.damaged` when it is not what its digest says
 */
export async function treeAt(chain: Chain, index: number): Promise<Tree> {
  const tree = emptyTree();
  for (let at = 0; at <= index; at += 1) applyChanges(tree, (await chain.read(at)).changes);
  const whole = chain.packs[index]?.head.whole;
  if (whole === undefined || treeDigest(tree) !== whole.digest) {
    throw damaged(`generation ${whole?.generation ?? 'unknown'} in ${chain.name} has another digest`);
  }
  return tree;
}

/**
 * Each chunk that a tree needs, once, in the order in which they are stored: one pass over the file.
 *
 * @throws AgentError `replica.damaged` when one is missing, after all others
 */
export async function* chunksOf(
  chain: Chain,
  index: number,
  tree: Tree,
): AsyncGenerator<readonly [digest: string, bytes: Buffer], void, void> {
  const wanted = new Set<string>();
  for (const { chunks } of tree.entries.values()) for (const chunk of chunks) wanted.add(chunk);
  for (let at = 0; at <= index && wanted.size > 0; at += 1) {
    for (const chunk of (await chain.read(at, wanted)).chunks) if (wanted.delete(chunk[0])) yield chunk;
  }
  if (wanted.size > 0)
    throw damaged(`${count(wanted.size, 'chunk is', 'chunks are')} missing in ${chain.name}`);
}

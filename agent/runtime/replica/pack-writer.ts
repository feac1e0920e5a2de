import { AgentError } from '../../base/errors.ts';
import { DRAFT_BYTES, encodePack, type Pack, type Whole } from './pack.ts';
import { type Position, positionOf } from './position.ts';
import type { Generation, Store } from './store.ts';
import { type Change, type Tree, treeDigest } from './tree.ts';

interface DraftDeps {
  readonly epoch: string;
  /** Not used by this holder before, whatever became of it. */
  readonly generation: number;
  readonly after: Position;
  readonly store: Pick<Store, 'put'>;
}

/** A generation while it is written: what is large goes to the disk in parts, the changes come last and at once. */
interface Draft {
  /** The last pack that was stored, or that before the draft. */
  readonly last: Position;
  keep(digest: string, bytes: Buffer): Promise<void>;
  /**
   * @param tree with the changes
   * @throws AgentError `disk.full`, `replica.older`
   */
  finish(
    changes: readonly Change[],
    tree: Tree,
    more: Pick<Whole, 'takenAt' | 'clean' | 'facts'>,
  ): Promise<Generation>;
}

export function createDraft({ epoch, generation, after, store }: DraftDeps): Draft {
  let last = after;
  let part = 0;
  let chunks = new Map<string, Buffer>();
  let bytes = 0;
  const write = async (changes: Pack['changes'], whole?: Whole): Promise<Position> => {
    const at = positionOf(epoch, generation, part);
    const pack = await encodePack({ head: { at, after: last, whole }, changes, chunks: [...chunks] });
    if ((await store.put(epoch, last, pack)) !== at) {
      throw new AgentError({
        code: 'replica.apart',
        exit: 'internal',
        message: "this node's store does not match the packs that the holder wrote",
      });
    }
    [last, part, chunks, bytes] = [at, part + 1, new Map(), 0];
    return at;
  };
  return {
    get last() {
      return last;
    },
    async keep(digest, chunk) {
      if (chunks.has(digest)) return;
      chunks.set(digest, chunk);
      bytes += chunk.length;
      if (bytes >= DRAFT_BYTES) await write([]);
    },
    async finish(changes, tree, more) {
      const whole = { generation, digest: treeDigest(tree), ...more };
      return { at: await write(changes, whole), ...whole };
    },
  };
}

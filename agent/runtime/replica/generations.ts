import { createDraft } from './pack-writer.ts';
import { NOTHING, type Position } from './position.ts';
import type { CommitRecord } from './record.ts';
import type { Source } from './source.ts';
import type { Generation, Store } from './store.ts';
import { applyChanges, type Change, type Tree } from './tree.ts';

interface LineDeps {
  readonly epoch: string;
  readonly store: Store;
  readonly source: Source;
  /** The committed state, if the store has it; otherwise an empty tree. */
  readonly begin: { readonly tree: Tree; readonly seen: { readonly record: CommitRecord } };
  readonly facts: () => Promise<Readonly<Record<string, string>>>;
  readonly isoNow: () => string;
}

interface Taking {
  /** See `Source.take`. */
  readonly isFinal: boolean;
  /** The units have stopped in order. */
  readonly clean: boolean;
  /** Also when nothing changed. */
  readonly always: boolean;
}

/** The generations that one holder makes of its folder, each after the one before. */
interface Line {
  /** Of the newest pack here that belongs to it. */
  readonly last: Position;
  /**
   * What could not be kept is taken again with the next one.
   *
   * @returns undefined when nothing changed
   * @throws AgentError `disk.full`, `replica.older`, `replica.apart`
   */
  take(how: Taking): Promise<Generation | undefined>;
  /** The store of this node lost what it had: the next generation brings all. */
  beginAnew(): void;
}

export function createLine({ epoch, store, source, begin, facts, isoNow }: LineDeps): Line {
  const { tree } = begin;
  const { record } = begin.seen;
  let generation = Math.max(record.generation, store.generations()[0]?.generation ?? 0);
  let last = store.has(record.at) ? record.at : NOTHING;
  return {
    get last() {
      return last;
    },
    async take({ isFinal, clean, always }) {
      const sinceMs = source.behind()?.sinceMs;
      const draft = createDraft({ epoch, generation: generation + 1, after: last, store });
      let changes: readonly Change[] = [];
      let undo: readonly Change[] = [];
      let whole: Generation | undefined;
      try {
        changes = await source.take(tree, draft.keep, isFinal);
        if (changes.length === 0 && !always) return undefined;
        const more = { facts: await facts(), takenAt: isoNow(), clean };
        undo = changes.map(([path]) => [path, tree.entries.get(path)]);
        applyChanges(tree, changes);
        whole = await draft.finish(changes, tree, more);
        return whole;
      } finally {
        // No position is ever used twice.
        if (draft.last !== last) generation += 1;
        last = draft.last;
        if (whole === undefined) {
          applyChanges(tree, undo);
          const names = changes.map(([path]) => path);
          source.again(names, sinceMs);
        }
      }
    },
    beginAnew() {
      tree.entries.clear();
      tree.sum = 0n;
      last = NOTHING;
      source.again();
    },
  };
}

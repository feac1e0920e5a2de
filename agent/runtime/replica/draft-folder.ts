import * as path from 'node:path';
import { files, folders, stableRead } from '../../base/host.ts';
import { chunkBytes, type Entry, isSameEntry, type Tree } from './tree.ts';

const NOTHING = new Uint8Array();

export type Chunks = AsyncIterable<readonly [digest: string, bytes: Buffer]>;

/** A folder in which a state is put together. It remembers what it holds, so that a second state costs only what differs. */
interface DraftFolder {
  /** One call at a time. All in it is for its owner alone. */
  fill(tree: Tree, chunks: Chunks, signal: AbortSignal): Promise<void>;
  /** Give all in it the modes of the state. It is no draft any more. */
  finish(): Promise<void>;
  remove(): Promise<void>;
}

export function draftFolder(folder: string): DraftFolder {
  /** Undefined unless the folder holds exactly these. */
  let held: Tree['entries'] | undefined;

  const remove = () => {
    held = undefined;
    return folders.removeTree(folder);
  };

  return {
    remove,
    async fill({ entries }, chunks, signal) {
      const known = (await files.look(folder)) === undefined ? undefined : held;
      const kept = known && canGrow(known, entries) ? known : undefined;
      held = undefined;
      if (kept === undefined) await remove();
      await files.needFolder(folder, 0o700);
      const isKept = (name: string) => isSameContent(kept?.get(name), entries.get(name));
      for (const name of kept?.keys() ?? [])
        if (!isKept(name)) await folders.removeTree(path.join(folder, name));
      await write(
        folder,
        entries,
        [...entries.keys()].filter((name) => !isKept(name)),
        chunks,
        signal,
      );
      held = new Map(entries);
    },
    async finish() {
      const entries = held;
      if (entries === undefined) throw new Error('the draft is not whole');
      held = undefined;
      const writer = stableRead.openTree(folder);
      // The deepest first, since a folder may be read-only.
      for (const each of [...entries.keys()].sort().reverse()) {
        const { size, mode } = entries.get(each) ?? {};
        if (mode !== undefined && mode !== (size === undefined ? 0o700 : 0o600))
          await writer.mode(each, mode);
      }
    },
  };
}

function isSameContent(a: Entry | undefined, b: Entry | undefined): boolean {
  return a !== undefined && b !== undefined && isSameEntry(a, { ...b, mode: a.mode });
}

/** A folder that a state does not name is made all the same, and what is below it would go or stay unnoticed. */
function canGrow(...states: readonly Tree['entries'][]): boolean {
  return states.every((entries) =>
    entries.keys().every((name) => path.dirname(name) === '.' || entries.has(path.dirname(name))),
  );
}

async function write(
  folder: string,
  entries: Tree['entries'],
  names: readonly string[],
  chunks: Chunks,
  signal: AbortSignal,
): Promise<void> {
  const writer = stableRead.openTree(folder);
  const places = new Map<string, [name: string, offset: number][]>();
  for (const name of names.toSorted()) {
    const { size, chunks: digests } = entries.get(name) ?? { chunks: [] };
    // A state that lacks one folder is better than none.
    const parent = path.dirname(name);
    if (parent !== '.' && !entries.has(parent)) await writer.folder(parent);
    if (size === undefined) await writer.folder(name);
    else if (size === 0) await writer.write(name, 0, NOTHING);
    for (const [index, digest] of digests.entries()) {
      const place: [string, number] = [name, index * chunkBytes(size ?? 0)];
      const others = places.get(digest);
      if (others === undefined) places.set(digest, [place]);
      else others.push(place);
    }
  }
  if (places.size === 0) return;
  for await (const [digest, bytes] of chunks) {
    signal.throwIfAborted();
    for (const [name, offset] of places.get(digest) ?? []) await writer.write(name, offset, bytes);
  }
}

import type { Folder } from '../restore-deps.ts';
import { dueFrom, type Source } from '../source.ts';
import { type Change, chunkDigest } from '../tree.ts';

/** The folder of a role on one machine, in memory: small files, each of one chunk. */
export interface MemoryFolder extends Folder {
  readonly files: ReadonlyMap<string, string>;
  write(name: string, text: string): void;
  remove(name: string): void;
  /** A new start of the machine; what was not on the disk is something else now. */
  cutPower(): void;
  source(nowMs: () => number): Source;
}

export function createMemoryFolder(): MemoryFolder {
  let files = new Map<string, string>();
  let note: { epoch: string; boot: number } | undefined;
  let boot = 0;
  let tell: (name: string) => void = () => {};
  return {
    get files() {
      return files;
    },
    write(name, text) {
      files.set(name, text);
      tell(name);
    },
    remove(name) {
      files.delete(name);
      tell(name);
    },
    cutPower() {
      boot += 1;
      files = new Map([...files].map(([name]) => [name, 'half a file']));
    },
    lastHeld: async () => (note?.boot === boot ? note.epoch : undefined),
    hold: async (epoch) => {
      note = { epoch, boot };
    },
    async replace(tree, chunks, signal) {
      note = undefined;
      const texts = new Map<string, string>();
      for await (const [digest, bytes] of chunks) texts.set(digest, bytes.toString());
      signal.throwIfAborted();
      files = new Map(
        [...tree.entries].map(([name, entry]) => [name, entry.chunks.map((one) => texts.get(one)).join('')]),
      );
    },
    source: (nowMs) =>
      createSource(
        () => files,
        nowMs,
        (changed) => (tell = changed),
      ),
  };
}

function createSource(
  files: () => ReadonlyMap<string, string>,
  nowMs: () => number,
  listen: (changed: (name: string) => void) => void,
): Source {
  const changed = new Set(files().keys());
  let [firstMs, lastMs, all] = [nowMs(), nowMs(), true];
  let ring = () => {};
  const mark = (name: string) => {
    if (changed.size === 0) firstMs = nowMs();
    lastMs = nowMs();
    changed.add(name);
    ring();
  };
  listen(mark);
  return {
    watch: (call) => {
      ring = call;
    },
    dueMs: () => (changed.size === 0 && !all ? undefined : dueFrom(firstMs, lastMs)),
    behind: () => (changed.size === 0 ? undefined : { sinceMs: firstMs, bytes: 0 }),
    async take(tree, keep) {
      const names = [...changed, ...(all ? tree.entries.keys() : [])];
      changed.clear();
      all = false;
      const changes: Change[] = [];
      for (const name of new Set(names)) {
        const text = files().get(name);
        if (text === undefined) {
          if (tree.entries.has(name)) changes.push([name]);
          continue;
        }
        const bytes = Buffer.from(text);
        const digest = chunkDigest(bytes);
        if (tree.entries.get(name)?.chunks[0] === digest) continue;
        await keep(digest, bytes);
        changes.push([name, { mode: 0o600, size: bytes.length, chunks: [digest] }]);
      }
      return changes;
    },
    again(names, sinceMs = nowMs()) {
      for (const name of names ?? []) mark(name);
      if (changed.size > 0) firstMs = Math.min(firstMs, sinceMs);
      all ||= names === undefined;
    },
    close: () => listen(() => {}),
  };
}

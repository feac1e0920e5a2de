import * as path from 'node:path';
import type { Read, Seen } from '../../base/host/stable-read.ts';
import { folderWatch, stableRead } from '../../base/host.ts';
import type { Note, Notes } from './dirty-paths.ts';
import { createLargeFiles, LARGE_BYTES } from './large-files.ts';
import type { Behind, Keep } from './source.ts';
import { type Change, chunkBytes, chunkDigest, type Entry, isSameEntry, type Tree } from './tree.ts';

interface FolderScanDeps {
  readonly folder: string;
  readonly ignored: readonly string[];
  readonly nowMs: () => number;
  readonly wallMs: () => number;
  /** Gets what changes in the folder, and what could not be read yet. */
  readonly notes: Pick<Notes, 'add' | 'has'>;
  /** Changes were not noted: all is to be looked at. */
  readonly lost: () => void;
}

/** What is in a folder, as far as it was looked at. */
interface FolderScan {
  /** Look at one path that changed. */
  examine(pass: Pass, name: string, note: Note): Promise<void>;
  /** Look at every path. @returns whether the kernel reports changes of all folders */
  examineAll(pass: Pass): Promise<boolean>;
  /** Bytes of a file when it was read last. */
  sizeOf(name: string): number;
  /** Large files that are still being read. */
  behind(): Behind | undefined;
  /** Whatever is there counts as new again. */
  forget(): void;
  close(): void;
}

/** One look at what changed since a tree. */
interface Pass {
  readonly tree: Tree;
  readonly keep: Keep;
  readonly isFinal: boolean;
  /** Every path is looked at; a file is read when its metadata changed. */
  readonly isDeep?: boolean;
  readonly changes: Change[];
  /** Chunks that are there already: what moved from one name to another. */
  readonly had: Set<string>;
}

interface Known {
  readonly mark: string;
  readonly size: number;
  /** Of a folder. */
  readonly names?: Set<string>;
}

/** Between `unlink X` and `link X.new X` there is no X: gone is only what stays away. */
const GONE_MS = 50;
const TRIES = 5;
/** The kernel marks changes by its tick: of two within one, the mark shows the first only. */
const TICK_MS = 50;

export function createFolderScan(deps: FolderScanDeps): FolderScan {
  const { folder, nowMs, wallMs, notes } = deps;
  const known = new Map<string, Known>();
  const ignored = new Set(deps.ignored);
  const reader = stableRead.createReader();
  let isWatched = true;
  const absolute = (name: string) => (name === '' ? folder : `${folder}/${name}`);
  const isIgnored = (name: string) => name === '' || name.endsWith('.new') || ignored.has(name);
  const watch = folderWatch.watchFolders((changed, name) => {
    // The folder itself was replaced.
    if (changed.length < folder.length) deps.lost();
    else if (!isIgnored(name)) notes.add(`${changed}/${name}`.slice(folder.length + 1));
  }, deps.lost);
  const large = createLargeFiles({
    open: (name) => stableRead.openPieces(absolute(name)),
    ready: (name) => notes.add(name),
  });

  const examine = async (pass: Pass, name: string, note: Note): Promise<void> => {
    const seen = await reader.look(absolute(name));
    if (seen?.kind === 'folder') await takeFolder(pass, name, seen);
    else if (seen?.kind === 'file') await takeFile(pass, name, seen, note);
    else if (name !== '') takeAbsent(pass, name, note);
  };

  const takeFolder = async (pass: Pass, name: string, { mark, mode }: Seen): Promise<void> => {
    const before = known.get(name)?.names ?? [];
    // Watched first and then read: whatever comes in between is seen twice, not never.
    const watched = watch.add(absolute(name));
    isWatched &&= watched !== 'none';
    const names = new Set(((await reader.names(absolute(name))) ?? []).filter((one) => !isIgnored(one)));
    known.set(name, { mark, size: 0, names: new Set(names) });
    if (name !== '') change(pass, name, { mode, chunks: [] });
    const prefix = name === '' ? '' : `${name}/`;
    const now = { firstMs: nowMs(), lastMs: nowMs(), tries: 0 };
    for (const one of new Set([...names, ...before])) {
      const isKnown = watched === 'old' && known.has(prefix + one) && names.has(one);
      if (pass.isDeep || !isKnown) await examine(pass, prefix + one, now);
    }
  };

  const takeFile = async (pass: Pass, name: string, seen: Seen, note: Note): Promise<void> => {
    const { tree, keep, isFinal, isDeep } = pass;
    if (isDeep && seen.mark === known.get(name)?.mark) return;
    const before = tree.entries.get(name);
    if (seen.size >= LARGE_BYTES) {
      const taking = isFinal
        ? large.takeNow(name, before, keep)
        : large.take(name, seen, note.firstMs, before, keep);
      const entry = await taking;
      if (entry !== undefined) found(pass, name, seen, entry);
      return;
    }
    const read = await reader.read(absolute(name), LARGE_BYTES);
    if (read === undefined || (!read.isStill && !isFinal && note.tries < TRIES)) {
      return notes.add(name, { firstMs: note.firstMs, tries: note.tries + 1 });
    }
    found(pass, name, read.seen, await entryOf(pass, read, before));
  };

  const found = (pass: Pass, name: string, { mark, size, changedMs }: Seen, entry: Entry) => {
    known.set(name, { mark: wallMs() - changedMs < TICK_MS ? '' : mark, size });
    known.get(parentOf(name))?.names?.add(path.basename(name));
    change(pass, name, entry);
  };

  const takeAbsent = (pass: Pass, name: string, { firstMs, tries }: Note): void => {
    const { entries } = pass.tree;
    if (!pass.isFinal && entries.has(name) && nowMs() - firstMs < GONE_MS) {
      notes.add(name, { firstMs, tries });
      return;
    }
    watch.remove(absolute(name));
    large.forget(name);
    const names = known.get(name)?.names;
    for (const child of names ?? []) takeAbsent(pass, `${name}/${child}`, { firstMs: 0, lastMs: 0, tries });
    // Restored, and gone before it was looked at.
    if (names === undefined && isFolder(entries.get(name)))
      for (const one of entries.keys()) if (one.startsWith(`${name}/`)) change(pass, one);
    known.delete(name);
    known.get(parentOf(name))?.names?.delete(path.basename(name));
    change(pass, name);
  };

  return {
    examine,
    async examineAll(pass) {
      isWatched = true;
      const now = { firstMs: nowMs(), lastMs: nowMs(), tries: 0 };
      await examine({ ...pass, isDeep: true }, '', now);
      // No event reports files that were restored and removed before the folder was watched.
      for (const name of pass.tree.entries.keys()) if (!known.has(name) && !notes.has(name)) notes.add(name);
      return isWatched;
    },
    sizeOf: (name) => known.get(name)?.size ?? 0,
    behind: large.behind,
    forget: () => known.clear(),
    close: watch.close,
  };
}

function change({ tree, changes }: Pass, name: string, entry?: Entry): void {
  if (!isSameEntry(tree.entries.get(name), entry)) changes.push([name, entry]);
}

async function entryOf(
  { had, keep }: Pass,
  { bytes, seen }: Read,
  before: Entry | undefined,
): Promise<Entry> {
  const chunks: string[] = [];
  const length = chunkBytes(bytes.length);
  for (let offset = 0; offset < bytes.length; offset += length) {
    const chunk = bytes.subarray(offset, offset + length);
    const digest = chunkDigest(chunk);
    if (!had.has(digest) && !before?.chunks.includes(digest)) await keep(digest, chunk);
    had.add(digest);
    chunks.push(digest);
  }
  return { mode: seen.mode, size: bytes.length, chunks };
}

function isFolder(entry: Entry | undefined): boolean {
  return entry !== undefined && entry.size === undefined;
}

function parentOf(name: string): string {
  const parent = path.dirname(name);
  return parent === '.' ? '' : parent;
}

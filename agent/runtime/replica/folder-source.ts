import { createNotes } from './dirty-paths.ts';
import { createFolderScan } from './folder-scan.ts';
import { dueFrom, type Source } from './source.ts';
import type { Change } from './tree.ts';

interface FolderSourceDeps {
  /** Absolute; there is one by now. */
  readonly folder: string;
  /** Names that stay here, besides `*.new`. */
  readonly ignored?: readonly string[] | undefined;
  /** Ms since boot. */
  readonly nowMs: () => number;
  /** Ms since the epoch, by which the kernel marks changes. */
  readonly wallMs: () => number;
}

/** All files are checked again from time to time: writes through mmap(2) cause no event. */
const [LOOK_MS, LOOK_SHARE] = [60_000, 200];
/** And often where the kernel has no watches left. */
const [BLIND_MS, BLIND_SHARE] = [1_000, 20];

/** The files and folders below a folder, by their metadata. Links, sockets and devices are omitted. */
export function createFolderSource({ folder, ignored = [], nowMs, wallMs }: FolderSourceDeps): Source {
  let ring = () => {};
  /** All is to be looked at from then on. */
  let lookMs = nowMs();
  const lookAtAll = () => {
    lookMs = nowMs();
    ring();
  };
  const notes = createNotes(nowMs, () => ring());
  const scan = createFolderScan({ folder, ignored, nowMs, wallMs, notes, lost: lookAtAll });

  return {
    watch: (changed) => {
      ring = changed;
    },
    dueMs() {
      const span = notes.span();
      return span === undefined ? lookMs : Math.min(lookMs, dueFrom(span.firstMs, span.lastMs));
    },
    behind() {
      const [span, reading] = [notes.span(), scan.behind()];
      if (span === undefined) return reading;
      const bytes = notes.paths().reduce((sum, name) => sum + scan.sizeOf(name), reading?.bytes ?? 0);
      return { sinceMs: Math.min(span.firstMs, reading?.sinceMs ?? span.firstMs), bytes };
    },
    async take(tree, keep, isFinal) {
      const taken = notes.clear();
      const startMs = nowMs();
      const isDue = startMs >= lookMs;
      // Later requests trigger another scan.
      if (isDue) lookMs = Number.POSITIVE_INFINITY;
      const changes: Change[] = [];
      const had = new Set<string>();
      for (const name of taken.keys()) for (const one of tree.entries.get(name)?.chunks ?? []) had.add(one);
      const pass = { tree, keep, isFinal, changes, had };
      try {
        for (const [name, note] of taken) await scan.examine(pass, name, note);
        if (isDue) {
          const isWatched = await scan.examineAll(pass);
          lookMs = Math.min(lookMs, nowMs() + restMs(isWatched, nowMs() - startMs));
        }
        return changes;
      } catch (error) {
        if (isDue) lookMs = startMs;
        // What was found is known by now, and would not be found again.
        for (const [name] of changes) notes.add(name);
        for (const [name, note] of taken) notes.add(name, note);
        throw error;
      }
    },
    again(names, firstMs = nowMs()) {
      for (const name of names ?? []) notes.add(name, { firstMs });
      if (names !== undefined) return;
      scan.forget();
      lookAtAll();
    },
    close: scan.close,
  };
}

/** How long to leave the folder alone after all of it was looked at. Pure. */
function restMs(isWatched: boolean, tookMs: number): number {
  return isWatched ? Math.max(LOOK_MS, tookMs * LOOK_SHARE) : Math.max(BLIND_MS, tookMs * BLIND_SHARE);
}

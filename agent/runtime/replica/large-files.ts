import { AgentError } from '../../base/errors.ts';
import type { Pieces, Seen } from '../../base/host/stable-read.ts';
import type { Keep } from './source.ts';
import { chunkBytes, chunkDigest, type Entry } from './tree.ts';

/** Files from this size on are read beside the others, which do not wait for them. */
export const LARGE_BYTES = 8 * 2 ** 20;
/** A file that is written all the time is then read as it is, as a power cut would leave it. */
const TRIES = 3;

interface Survey {
  readonly sinceMs: number;
  readonly bytes: number;
  readonly tries: number;
  chunks?: readonly string[];
  /** Of the file when it was read. */
  mark?: string;
  isStill: boolean;
}

interface LargeDeps {
  readonly open: (path: string) => Promise<Pieces | undefined>;
  /** The file has been read, or cannot be: it should be looked at again. */
  readonly ready: (path: string) => void;
}

/** Large files are read twice: first to see which chunks changed, then only those. */
interface LargeFiles {
  /** The oldest change that is still being read. */
  behind(): { readonly sinceMs: number; readonly bytes: number } | undefined;
  /** @returns nothing yet while it is being read: `ready` tells */
  take(
    path: string,
    seen: Seen,
    sinceMs: number,
    before: Entry | undefined,
    keep: Keep,
  ): Promise<Entry | undefined>;
  /** Read it now, whatever it takes. */
  takeNow(path: string, before: Entry | undefined, keep: Keep): Promise<Entry | undefined>;
  forget(path: string): void;
}

export function createLargeFiles({ open, ready }: LargeDeps): LargeFiles {
  const surveys = new Map<string, Survey>();

  const withPieces = async <T>(
    path: string,
    work: (pieces: Pieces) => Promise<T>,
  ): Promise<T | undefined> => {
    const pieces = await open(path);
    if (pieces === undefined) return undefined;
    return work(pieces).finally(() => pieces.close());
  };

  const digests = (path: string, survey: Survey): Promise<unknown> =>
    withPieces(path, async (pieces) => {
      const before = await pieces.look();
      const length = chunkBytes(before.size);
      const chunks: string[] = [];
      for (let offset = 0; offset < before.size; offset += length) {
        if (surveys.get(path) !== survey) return;
        chunks.push(chunkDigest(await pieces.read(offset, Math.min(length, before.size - offset))));
      }
      survey.isStill &&= (await pieces.look()).mark === before.mark;
      [survey.chunks, survey.mark] = [chunks, before.mark];
    });

  const begin = (path: string, survey: Survey): void => {
    surveys.set(path, survey);
    digests(path, survey)
      .catch((error) => {
        // Taking the file fails in the same way, and reports it.
        if (!(error instanceof AgentError)) throw error;
      })
      .finally(() => {
        if (surveys.get(path) !== survey) return;
        if (survey.chunks === undefined) surveys.delete(path);
        ready(path);
      });
  };

  const takeNow = (path: string, before: Entry | undefined, keep: Keep, survey?: Survey) =>
    withPieces(path, async (pieces): Promise<Entry> => {
      const { size, mode, mark } = await pieces.look();
      const found = survey?.mark === mark ? survey.chunks : undefined;
      const length = chunkBytes(size);
      const had = new Set(before?.chunks);
      const chunks: string[] = [];
      for (let offset = 0; offset < size; offset += length) {
        const known = found?.[chunks.length];
        if (known !== undefined && had.has(known)) {
          chunks.push(known);
          continue;
        }
        const bytes = await pieces.read(offset, Math.min(length, size - offset));
        const digest = chunkDigest(bytes);
        if (!had.has(digest)) await keep(digest, bytes);
        had.add(digest);
        chunks.push(digest);
      }
      return { mode, size, chunks };
    });

  return {
    behind() {
      const all = [...surveys.values()];
      if (all.length === 0) return undefined;
      const bytes = all.reduce((sum, survey) => sum + survey.bytes, 0);
      return { sinceMs: Math.min(...all.map(({ sinceMs }) => sinceMs)), bytes };
    },
    async take(path, { size }, sinceMs, before, keep) {
      const survey = surveys.get(path);
      const next = { sinceMs: survey?.sinceMs ?? sinceMs, bytes: size, isStill: true };
      if (survey === undefined) begin(path, { ...next, tries: 1 });
      else if (survey.chunks === undefined) survey.isStill = false;
      else if (!survey.isStill && survey.tries < TRIES) begin(path, { ...next, tries: survey.tries + 1 });
      else {
        surveys.delete(path);
        return takeNow(path, before, keep, survey);
      }
      return undefined;
    },
    takeNow,
    forget: (path) => void surveys.delete(path),
  };
}

/** What changed at a path. */
export interface Note {
  readonly firstMs: number;
  readonly lastMs: number;
  /** Times that it was being written when it was read. */
  readonly tries: number;
}

/** Paths that changed and were not read yet. */
export interface Notes {
  /** @param before what is known of the change from an earlier time */
  add(path: string, before?: Partial<Note>): void;
  has(path: string): boolean;
  paths(): readonly string[];
  /** The first and the last change of all; undefined for none. */
  span(): Pick<Note, 'firstMs' | 'lastMs'> | undefined;
  /** Start again. @returns what there was */
  clear(): ReadonlyMap<string, Note>;
}

/** @param ring called for the first one: whatever comes after it makes nothing due earlier */
export function createNotes(nowMs: () => number, ring: () => void): Notes {
  let notes = new Map<string, Note>();
  return {
    add(path, { firstMs, tries } = {}) {
      const before = notes.get(path);
      const lastMs = nowMs();
      const isFirst = notes.size === 0;
      notes.set(path, {
        firstMs: Math.min(before?.firstMs ?? lastMs, firstMs ?? lastMs),
        lastMs,
        tries: tries ?? before?.tries ?? 0,
      });
      if (isFirst) ring();
    },
    has: (path) => notes.has(path),
    paths: () => [...notes.keys()],
    span() {
      if (notes.size === 0) return undefined;
      let [firstMs, lastMs] = [Number.POSITIVE_INFINITY, 0];
      for (const one of notes.values()) {
        firstMs = Math.min(firstMs, one.firstMs);
        lastMs = Math.max(lastMs, one.lastMs);
      }
      return { firstMs, lastMs };
    },
    clear() {
      const all = notes;
      notes = new Map();
      return all;
    },
  };
}

/** A file system, divided at the borders of its files: a node finds these in its running root. */
import type { files } from '../../host.ts';
import { type DiskImage, type Segment, shift, wholeImage } from '../segments.ts';
import type { Tree } from '../tree/node.ts';
import { WindowReader } from '../window-reader.ts';

interface Part {
  /** In the file system. */
  readonly offset: number;
  readonly length: number;
  /** Absent for tables, folders, and the small files of layers. */
  readonly file?: string | undefined;
  readonly inFile: number;
  read(from: number, length: number): Promise<Buffer>;
}

/** Neighbours in memory are joined up to this length, so that they are compressed together. */
const LONGEST_RUN = 2 ** 20;
const BLOCK = 4096;

/** In ascending order. */
export function* partsOf({ segments }: DiskImage, tree: Tree): Generator<Part> {
  const names = new Map<files.FileHandle, Map<number, string>>();
  for (const [name, { source, size }] of tree) {
    if (source !== undefined && !(source instanceof Uint8Array) && size > 0)
      names.getOrInsertComputed(source.handle, () => new Map()).set(source.position, name);
  }
  const readers = new Map<files.FileHandle, WindowReader>();
  let run: Segment[] = [];
  let current: { readonly file: string; readonly start: number } | undefined;
  for (const segment of segments) {
    const { offset, length, source } = segment;
    const { from, to } = spanOf(run);
    const joins = source instanceof Uint8Array && offset - to < BLOCK && to - from < LONGEST_RUN;
    if (run.length > 0 && !joins) {
      yield joined(run);
      run = [];
    }
    if (source instanceof Uint8Array) {
      run.push(segment);
      continue;
    }
    const { handle, position } = source;
    const file = names.get(handle)?.get(position);
    // Otherwise it is a further extent of the last file.
    if (file !== undefined) current = { file, start: position };
    const reader = readers.getOrInsertComputed(handle, () => new WindowReader(handle));
    yield {
      ...{ offset, length, file: current?.file, inFile: position - (current?.start ?? 0) },
      read: (at, count) => reader.read(position + at, count),
    };
  }
  if (run.length > 0) yield joined(run);
}

function spanOf(run: readonly Segment[]): { from: number; to: number } {
  const { offset = 0, length = 0 } = run.at(-1) ?? {};
  return { from: run[0]?.offset ?? 0, to: offset + length };
}

function joined(run: readonly Segment[]): Part {
  const { from, to } = spanOf(run);
  const bytes = wholeImage({ size: to - from, segments: shift(run, -from) });
  return {
    offset: from,
    length: to - from,
    inFile: 0,
    read: async (at, count) => (await bytes).subarray(at, at + count),
  };
}

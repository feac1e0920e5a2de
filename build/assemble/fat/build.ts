/**
 * Builds a FAT12, FAT16 or FAT32 from a few files, whose data stays where it is. mkfs.vfat and mcopy would copy kernel
 * and initramfs three times, and their versions would decide the bytes.
 *
 * The result passes `fsck.vfat` without a remark.
 */
import { humanSize } from '../../definition/size.ts';
import { OperatorError } from '../../errors.ts';
import { type DiskImage, imageOf, inOrder, shift } from '../segments.ts';
import { parentOf, parentsOf } from '../tree/parents.ts';
import { encodeReserved, type Identity, MEDIA } from './boot-sector.ts';
import { type DirectoryEntry, encodeDirectory } from './directory.ts';
import { type FatShape, FIRST_CLUSTER, type Geometry, geometryOf } from './geometry.ts';

export interface FatFile {
  /** On the volume, such as `EFI/BOOT/BOOTX64.EFI`; its folders are made. Names differ by more than their case. */
  readonly path: string;
  readonly content: DiskImage;
}

export interface FatOptions extends FatShape, Identity {
  /** The time of all files, seconds since 1970. */
  readonly epoch: number;
}

/** The clusters of a file or folder follow one another. */
interface Run {
  readonly first: number;
  readonly count: number;
}

/**
 * Folders come first, then the files in their order, without a gap. Pure.
 *
 * @throws OperatorError `disk.too-small`
 */
export function buildFat(files: readonly FatFile[], options: FatOptions): DiskImage {
  const geometry = geometryOf(options);
  const { cluster, reserved, table, root, data } = geometry;
  const folders = ['', ...new Set(files.flatMap(({ path }) => parentsOf(path)))];
  const runs = new Map<string, Run>();
  let used = 0;
  const take = (path: string, bytes: number) => {
    const count = Math.ceil(bytes / cluster);
    if (count > 0) runs.set(path, { first: FIRST_CLUSTER + used, count });
    used += count;
  };
  const directory = (folder: string) =>
    encodeDirectory(entriesOf(folder, { folders, files, runs, label: options.label }), options.epoch);
  // Their lengths are known before the places that they name.
  for (const folder of root === 0 ? folders : folders.slice(1)) take(folder, directory(folder).length);
  for (const { path, content } of files) take(path, content.size);
  if (used > geometry.clusters) throw tooSmall(options.label, used * cluster, geometry.clusters * cluster);

  const at = (offset: number, bytes: Buffer) => shift(imageOf(bytes).segments, offset);
  const placeOf = ({ first }: Run) => data + (first - FIRST_CLUSTER) * cluster;
  const entries = encodeTable(geometry, [...runs.values()]);
  return inOrder(options.size, [
    ...at(0, encodeReserved(geometry, options, used)),
    ...[reserved, reserved + table].flatMap((offset) => at(offset, entries)),
    ...folders.flatMap((folder) => {
      const run = runs.get(folder);
      // All of it: a reader goes on until it meets zeros.
      const bytes = Buffer.alloc(run === undefined ? root : run.count * cluster);
      bytes.set(directory(folder));
      return at(run === undefined ? data - root : placeOf(run), bytes);
    }),
    ...files.flatMap(({ path, content }) => {
      const run = runs.get(path);
      return run === undefined ? [] : shift(content.segments, placeOf(run));
    }),
  ]);
}

interface Volume {
  readonly label: string;
  readonly folders: readonly string[];
  readonly files: readonly FatFile[];
  /** By path. */
  readonly runs: ReadonlyMap<string, Run>;
}

function entriesOf(folder: string, { label, folders, files, runs }: Volume): DirectoryEntry[] {
  const clusterOf = (path: string) => (path === '' ? 0 : (runs.get(path)?.first ?? 0));
  const named = (path: string) => ({ name: path.slice(path.lastIndexOf('/') + 1), cluster: clusterOf(path) });
  const own: DirectoryEntry[] =
    folder === ''
      ? [{ kind: 'label', name: label, cluster: 0 }]
      : [
          { kind: 'folder', name: '.', cluster: clusterOf(folder) },
          { kind: 'folder', name: '..', cluster: clusterOf(parentOf(folder)) },
        ];
  return [
    ...own,
    ...folders
      .filter((path) => path !== '' && parentOf(path) === folder)
      .map((path) => ({ kind: 'folder' as const, ...named(path) })),
    ...files
      .filter(({ path }) => parentOf(path) === folder)
      .map(({ path, content }) => ({ kind: 'file' as const, ...named(path), size: content.size })),
  ];
}

/** Each entry names the next cluster of its file. */
function encodeTable({ bits, table }: Geometry, runs: readonly Run[]): Buffer {
  const bytes = Buffer.alloc(table);
  const last = bits === 32 ? 0x0fff_ffff : 2 ** bits - 1;
  const width = Math.ceil(bits / 8);
  // Two entries of a FAT12 share a byte: every odd one starts in its upper half.
  const set = (cluster: number, next: number) => {
    const [at, skipped] = [Math.floor((cluster * bits) / 8), (cluster * bits) % 8];
    bytes.writeUIntLE(bytes.readUIntLE(at, width) | (next << skipped), at, width);
  };
  set(0, last - 0xff + MEDIA);
  set(1, last);
  for (const { first, count } of runs) {
    for (let cluster = first; cluster < first + count - 1; cluster++) set(cluster, cluster + 1);
    set(first + count - 1, last);
  }
  return bytes;
}

function tooSmall(label: string, needed: number, room: number): OperatorError {
  return new OperatorError({
    code: 'disk.too-small',
    message: `the partition ${label} holds ${humanSize(room)}, and its files need ${humanSize(needed)}`,
    fix: 'omit packages that make the initramfs large, such as firmware and drivers',
  });
}

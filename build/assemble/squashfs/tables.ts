/**
 * All of a squashfs but the data of its files: superblock, inodes, folders. Pure. It is made for a few large files: all
 * belong to root, none shares a block with another, and the tables are not compressed.
 *
 * Source: Linux, Documentation/filesystems/squashfs.rst and fs/squashfs/squashfs_fs.h (version 4.0).
 */
import { parentOf, parentsOf } from '../tree/parents.ts';

export const BLOCK_SIZE = 256 * 1024;
export const SUPERBLOCK_SIZE = 96;
/** In the length of a block that is stored as it is. */
export const UNCOMPRESSED_BLOCK = 1 << 24;

export interface StoredFile {
  /** `install/root.ext4`; its folders are made. */
  readonly path: string;
  readonly mode: number;
  /** Bytes, holes included. */
  readonly size: number;
  /** Where its first block is in the squashfs. The others follow it. */
  readonly start: number;
  /** Bytes of each block in the squashfs; 0 for a hole. */
  readonly blocks: readonly number[];
}

const METADATA_SIZE = 8192;
const UNCOMPRESSED_METADATA = 1 << 15;
const ZSTD = 6;
const FLAGS = { uncompressedInodes: 0x1, noFragments: 0x10, exportable: 0x80, noXattrs: 0x200 };
const TYPES = { folder: 1, file: 2, largeFile: 9 };
const NONE = 0xffffffff;

interface Inode {
  readonly number: number;
  readonly type: number;
  /** Where it is in the table of inodes. */
  readonly at: number;
}

/**
 * @param dataEnd where the last block ends, and the tables begin
 * @param epoch the time of all files, seconds since 1970
 */
export function encodeTables(files: readonly StoredFile[], dataEnd: number, epoch: number) {
  const { inodes, inodeTable, directoryTable } = encodeTree(files, epoch);
  const tables = new Table(dataEnd);
  const inodesAt = tables.add(...metadataBlocks(inodeTable));
  const directoriesAt = tables.add(...metadataBlocks(directoryTable));
  const fragmentsAt = tables.end;
  const indexed = (bytes: Buffer) => tables.add(...metadataBlocks(bytes).map((it) => u64(tables.add(it))));
  // Overlayfs asks a lower file system for file handles.
  const exportsAt = indexed(Buffer.concat(inodes.map(reference)));
  const ownersAt = indexed(u32(0));
  const flags = Object.values(FLAGS).reduce((all, flag) => all | flag);
  const superblock = Buffer.concat([
    Buffer.from('hsqs'),
    ...[inodes.length, epoch, BLOCK_SIZE, 0].map(u32),
    ...[ZSTD, Math.log2(BLOCK_SIZE), flags, 1, 4, 0].map(u16),
    ...inodes.slice(-1).map(reference),
    ...[u64(tables.end), u64(ownersAt), u32(NONE), u32(NONE)],
    ...[inodesAt, directoriesAt, fragmentsAt, exportsAt].map(u64),
  ]);
  // A loop device shows whole sectors only.
  tables.add(Buffer.alloc(-tables.end & 4095));
  return { superblock, tables: tables.bytes() };
}

/** A folder names where its entries' inodes are, so it comes after them: the root is the last one. */
function encodeTree(files: readonly StoredFile[], epoch: number) {
  const folders = [...new Set(['', ...files.flatMap(({ path }) => parentsOf(path))])].sort().reverse();
  const paths = [...files.map(({ path }) => path), ...folders];
  const [inodeTable, directoryTable] = [new Table(), new Table()];
  const inodes = new Map<string, Inode>();
  const add = (path: string, type: number, mode: number, fields: readonly Buffer[]) => {
    const number = inodes.size + 1;
    const at = inodeTable.add(...[type, mode, 0, 0].map(u16), u32(epoch), u32(number), ...fields);
    inodes.set(path, { number, at, type: type === TYPES.folder ? type : TYPES.file });
  };
  for (const { path, mode, size, start, blocks } of files) {
    const holes = Math.min(size, BLOCK_SIZE * blocks.filter((length) => length === 0).length);
    const [links, fragment, offset, xattrs] = [1, NONE, 0, NONE];
    const rest = [links, fragment, offset, xattrs, ...blocks].map(u32);
    add(path, TYPES.largeFile, mode, [...[start, size, holes].map(u64), Buffer.concat(rest)]);
  }
  for (const folder of folders) {
    const entries = [...inodes]
      .filter(([path]) => parentOf(path) === folder)
      .map(([path, inode]) => ({ name: Buffer.from(path.slice(path.lastIndexOf('/') + 1)), inode }))
      .sort((one, other) => one.name.compare(other.name));
    const at = directoryTable.add(...entries.map(encodeEntry));
    const links = 2 + entries.filter(({ inode }) => inode.type === TYPES.folder).length;
    // Three more for `.` and `..`, which are not stored.
    const size = directoryTable.end - at + 3;
    const parent = 1 + (folder === '' ? paths.length : paths.indexOf(parentOf(folder)));
    add(folder, TYPES.folder, 0o755, [u32(blockOf(at)), u32(links), u16(size), offsetOf(at), u32(parent)]);
  }
  return {
    inodes: [...inodes.values()],
    inodeTable: inodeTable.bytes(),
    directoryTable: directoryTable.bytes(),
  };
}

/** With a header of its own, which entries could share. */
function encodeEntry({ name, inode }: { readonly name: Buffer; readonly inode: Inode }): Buffer {
  const header = [0, blockOf(inode.at), inode.number].map(u32);
  return Buffer.concat([...header, offsetOf(inode.at), ...[0, inode.type, name.length - 1].map(u16), name]);
}

function metadataBlocks(bytes: Buffer): Buffer[] {
  return Array.from({ length: Math.ceil(bytes.length / METADATA_SIZE) }, (_, index) => {
    const block = bytes.subarray(index * METADATA_SIZE, (index + 1) * METADATA_SIZE);
    return Buffer.concat([u16(UNCOMPRESSED_METADATA | block.length), block]);
  });
}

/** Where the block of metadata with this byte of a table begins. */
function blockOf(at: number): number {
  return Math.floor(at / METADATA_SIZE) * (METADATA_SIZE + 2);
}

function offsetOf(at: number): Buffer {
  return u16(at % METADATA_SIZE);
}

function reference({ at }: Inode): Buffer {
  return Buffer.concat([offsetOf(at), u32(blockOf(at)), u16(0)]);
}

class Table {
  readonly #parts: Buffer[] = [];
  end: number;

  constructor(start = 0) {
    this.end = start;
  }

  /** @returns where they begin */
  add(...parts: readonly Buffer[]): number {
    const at = this.end;
    this.#parts.push(...parts);
    for (const { length } of parts) this.end += length;
    return at;
  }

  bytes(): Buffer {
    return Buffer.concat(this.#parts);
  }
}

function littleEndian(value: number, length: number): Buffer {
  const bytes = Buffer.alloc(length);
  bytes.writeUIntLE(value, 0, Math.min(length, 6));
  return bytes;
}

function u16(value: number): Buffer {
  return littleEndian(value, 2);
}

function u32(value: number): Buffer {
  return littleEndian(value, 4);
}

function u64(value: number): Buffer {
  return littleEndian(value, 8);
}

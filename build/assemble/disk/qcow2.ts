/**
 * Writes a qcow2 image, version 3, every cluster compressed with zstd, in one pass over the disk image.
 *
 * `qemu-img convert -c` gives the same, but from a raw file that would have to be written first.
 * Source: QEMU, docs/interop/qcow2.txt ("Header", "Cluster mapping", "Compressed Clusters Descriptor", "Host
 * cluster management").
 */

import type { files } from '../../host.ts';
import { type DiskImage, eachPiece } from '../segments.ts';
import { writeAt } from '../write-at.ts';
import { withZstdThreads } from '../zstd-threads.ts';

const CLUSTER_BITS = 16;
const CLUSTER = 1 << CLUSTER_BITS;
const ENTRIES = CLUSTER / 8;
const SECTOR = 512;
const COMPRESSED = 1n << 62n;
const COPIED = 1n << 63n;
/** Position of the sector count in the descriptor of a compressed cluster. */
const COUNT_SHIFT = BigInt(62 - (CLUSTER_BITS - 8));

export interface Qcow2Options {
  /** zstd level, 1 to 19. */
  readonly level: number;
  readonly signal?: AbortSignal | undefined;
  /** Called at intervals with the number of bytes done. */
  readonly onProgress?: (done: number, total: number) => void;
}

/** @returns the size of the written file in bytes */
export async function writeQcow2(
  file: files.FileHandle,
  image: DiskImage,
  options: Qcow2Options,
): Promise<number> {
  const size = Math.ceil(image.size / CLUSTER) * CLUSTER;
  const l2Tables = new Map<number, BigUint64Array>();
  const l1Length = Math.ceil(size / (CLUSTER * ENTRIES));
  // Host layout: header, L1 table, data, then the L2 tables, refcount blocks and refcount table at the end.
  const l1Offset = CLUSTER;
  const l1Clusters = Math.ceil((l1Length * 8) / CLUSTER);
  const dataStart = l1Offset + l1Clusters * CLUSTER;
  let at = dataStart;

  const note = (index: number, frame: Buffer) => {
    const table = l2Tables.get(Math.floor(index / ENTRIES)) ?? new BigUint64Array(ENTRIES);
    l2Tables.set(Math.floor(index / ENTRIES), table);
    // A cluster that zstd cannot make smaller still goes in as a frame: a few bytes more, one kind of entry less.
    const sectors = Math.floor((at + frame.length - 1) / SECTOR) - Math.floor(at / SECTOR);
    table[index % ENTRIES] = COMPRESSED | (BigInt(sectors) << COUNT_SHIFT) | BigInt(at);
    at += frame.length;
  };
  await withZstdThreads({ blockSize: CLUSTER, level: options.level }, (compress) =>
    eachPiece({ ...image, size }, (piece) =>
      compress(piece, async (clusters) => {
        options.signal?.throwIfAborted();
        const from = at;
        for (const { index, frame } of clusters) note(index, frame);
        await writeAt(
          file,
          clusters.map(({ frame }) => frame),
          from,
        );
        options.onProgress?.(piece.offset, size);
      }),
    ),
  );
  options.onProgress?.(size, size);
  const data = { start: dataStart, end: at };

  at = Math.ceil(at / CLUSTER) * CLUSTER;
  const l1 = new BigUint64Array(l1Length);
  for (const [index, table] of [...l2Tables].sort(([a], [b]) => a - b)) {
    l1[index] = COPIED | BigInt(at);
    await writeAt(file, bigEndian(table), at);
    at += CLUSTER;
  }
  await writeAt(file, bigEndian(l1), l1Offset);
  const end = await writeRefcounts(file, l2Tables, data, at);
  await writeAt(file, header(size, l1Length, l1Offset, end), 0);
  await file.truncate(end.size);
  return end.size;
}

interface Refcounts {
  readonly tableOffset: number;
  readonly tableClusters: number;
  /** Length of the whole file. */
  readonly size: number;
}

/** How often each host cluster is used: once, except for shared ones with compressed data. */
async function writeRefcounts(
  file: files.FileHandle,
  l2Tables: ReadonlyMap<number, BigUint64Array>,
  /** Where compressed clusters lie in the file, in bytes. */
  data: { readonly start: number; readonly end: number },
  start: number,
): Promise<Refcounts> {
  const perBlock = CLUSTER / 2;
  const before = start / CLUSTER;
  let blocks = 1;
  let tableClusters = 1;
  for (;;) {
    const total = before + blocks + tableClusters;
    const needBlocks = Math.ceil(total / perBlock);
    const needTable = Math.ceil((needBlocks * 8) / CLUSTER);
    if (needBlocks <= blocks && needTable <= tableClusters) break;
    blocks = needBlocks;
    tableClusters = needTable;
  }
  const total = before + blocks + tableClusters;
  const counts = new Uint16Array(blocks * perBlock).fill(1, 0, total);
  counts.fill(0, data.start / CLUSTER, Math.ceil(data.end / CLUSTER));
  for (const table of l2Tables.values()) {
    for (const entry of table) {
      if (entry === 0n) continue;
      const offset = Number(entry & ((1n << COUNT_SHIFT) - 1n));
      const sectors = Number((entry & ~COMPRESSED) >> COUNT_SHIFT) + 1;
      const last = Math.floor((Math.floor(offset / SECTOR) * SECTOR + sectors * SECTOR - 1) / CLUSTER);
      for (let cluster = Math.floor(offset / CLUSTER); cluster <= last; cluster++) {
        counts[cluster] = (counts[cluster] ?? 0) + 1;
      }
    }
  }
  const table = new BigUint64Array((tableClusters * CLUSTER) / 8);
  for (let block = 0; block < blocks; block++) {
    const bytes = Buffer.from(counts.buffer, block * CLUSTER, CLUSTER);
    await writeAt(file, Buffer.from(bytes).swap16(), start + block * CLUSTER);
    table[block] = BigInt(start + block * CLUSTER);
  }
  const tableOffset = start + blocks * CLUSTER;
  await writeAt(file, bigEndian(table), tableOffset);
  return { tableOffset, tableClusters, size: tableOffset + tableClusters * CLUSTER };
}

function header(size: number, l1Length: number, l1Offset: number, refcounts: Refcounts): Buffer {
  const bytes = Buffer.alloc(CLUSTER);
  bytes.write('QFI\xfb', 0, 'latin1');
  bytes.writeUInt32BE(3, 4);
  bytes.writeUInt32BE(CLUSTER_BITS, 20);
  bytes.writeBigUInt64BE(BigInt(size), 24);
  bytes.writeUInt32BE(l1Length, 36);
  bytes.writeBigUInt64BE(BigInt(l1Offset), 40);
  bytes.writeBigUInt64BE(BigInt(refcounts.tableOffset), 48);
  bytes.writeUInt32BE(refcounts.tableClusters, 56);
  // Incompatible feature bit 3: the compression type is not zlib.
  bytes.writeBigUInt64BE(1n << 3n, 72);
  bytes.writeUInt32BE(4, 96);
  bytes.writeUInt32BE(112, 100);
  bytes.writeUInt8(1, 104);
  return bytes;
}

/** A copy in the byte order of the format. */
function bigEndian(values: BigUint64Array): Buffer {
  return Buffer.from(values.slice().buffer).swap64();
}

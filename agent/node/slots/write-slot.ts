/** Puts the root file system of a bundle together. It blocks for long, so it never runs inside the agent. */
import { createHash } from 'node:crypto';
import { AgentError } from '../../base/errors.ts';
import type { RawFile } from '../../base/host/raw-file.ts';
import { fileStream } from '../../base/host.ts';
import type { BlockMap } from '../../base/media/block-map.ts';
import { recordOf } from './bundle.ts';
import { readChunks } from './index-file.ts';
import { openLocalChunks } from './local-chunks.ts';
import { hasChunk, putRecord, type Store, storedChunk } from './store.ts';

const BUFFER = 2 ** 20;
/** More unwritten data would delay the writes of etcd on the same disk. */
const SYNC_BYTES = 16 * 2 ** 20;

interface Slot {
  readonly device: RawFile;
  readonly map: BlockMap;
}

/**
 * Look for every chunk in the running root and in the store, and list the others in {@link Store.missing}.
 *
 * @param slot gets what the running root has, and zeros in the rest of the map
 */
export async function gatherChunks(store: Store, root: string, slot?: Slot): Promise<void> {
  using local = openLocalChunks(root);
  const writer = slot && createWriter(slot);
  async function* missing(): AsyncGenerator<Buffer> {
    for await (const chunks of readChunks(store.index)) {
      let lacking = '';
      for (const chunk of chunks) {
        const bytes = local.find(chunk);
        if (bytes !== undefined) writer?.put(chunk.offset, bytes);
        else if ((await storedChunk(store, chunk.sha256)) === undefined) lacking += chunk.sha256;
      }
      if (lacking !== '') yield Buffer.from(lacking, 'hex');
    }
    writer?.end();
  }
  await fileStream.writeStreamDurable(store.missing, missing());
}

/** After {@link gatherChunks}: add the chunks of the store. */
export async function addStoredChunks(store: Store, device: RawFile): Promise<void> {
  const write = pacedWrites(device);
  for await (const chunks of readChunks(store.index)) {
    for (const { sha256, offset } of chunks.filter((it) => hasChunk(store, it.sha256))) {
      const found = await storedChunk(store, sha256);
      if (found !== undefined) write(found.bytes, offset);
    }
  }
  device.sync();
}

/** @throws AgentError `upgrade.mismatch` */
export function verifySlot({ device, map }: Slot): void {
  const memory = Buffer.alloc(BUFFER);
  for (const { offset, length, sha256 } of map.ranges) {
    const sum = createHash('sha256');
    for (let done = 0; done < length; done += BUFFER)
      sum.update(device.read(memory.subarray(0, length - done), offset + done));
    if (sum.digest('hex') === sha256) continue;
    throw new AgentError({
      code: 'upgrade.mismatch',
      exit: 'storage',
      message: `the idle slot differs from the signed block map after byte ${offset}`,
      fix: 'check the disk: dmesg, smartctl',
    });
  }
}

/** Copy chunks from the running root into the store, for a peer that runs another image. */
export async function provideChunks(store: Store, root: string, wanted: ReadonlySet<string>): Promise<void> {
  using local = openLocalChunks(root);
  for await (const chunks of readChunks(store.index)) {
    for (const chunk of chunks.filter(({ sha256 }) => wanted.has(sha256))) {
      const bytes = local.find(chunk);
      if (bytes !== undefined) await putRecord(store, recordOf(chunk.sha256, bytes));
    }
  }
}

/** Writes the ranges of the map in large pieces. Chunks come in ascending order; the slot holds an older image. */
function createWriter({ device, map }: Slot): { put(offset: number, bytes: Buffer): void; end(): void } {
  const memory = Buffer.alloc(BUFFER);
  const write = pacedWrites(device);
  function* allPieces(): Generator<{ from: number; to: number }, undefined> {
    for (const { offset, length } of map.ranges)
      for (let from = offset; from < offset + length; from += BUFFER)
        yield { from, to: Math.min(from + BUFFER, offset + length) };
  }
  const pieces = allPieces();
  let piece = pieces.next().value;
  const put = (offset: number, bytes: Buffer): void => {
    for (; piece !== undefined && piece.from < offset + bytes.length; piece = pieces.next().value) {
      const { from, to } = piece;
      if (offset < to) bytes.copy(memory, Math.max(0, offset - from), Math.max(0, from - offset));
      if (offset + bytes.length < to) return;
      write(memory.subarray(0, to - from), from);
      memory.fill(0);
    }
  };
  return { put, end: () => put(map.size, Buffer.alloc(0)) };
}

function pacedWrites(device: RawFile): RawFile['write'] {
  let unsynced = 0;
  return (bytes, position) => {
    device.write(bytes, position);
    unsynced += bytes.length;
    if (unsynced < SYNC_BYTES) return;
    device.sync();
    unsynced = 0;
  };
}

import { AgentError } from '../../../base/errors.ts';
import type { Disk, LongFile } from '../../../base/host/append-log.ts';

interface Kept {
  bytes: Buffer;
  /** As many of them last. */
  synced: number;
}

/** A disk in memory that loses power, fills up and rots. */
export interface MemoryDisk extends Disk {
  /** No more than this in all files together. */
  most: number;
  /** What was not synced is lost, or a part of it, or comes back as something else. */
  cutPower(random: () => number): void;
  /** Turn one bit of a file, at this share of its length. */
  rot(name: string, share: number): void;
  readonly files: ReadonlyMap<string, Kept>;
}

export function createMemoryDisk(): MemoryDisk {
  const files = new Map<string, Kept>();
  const disk: MemoryDisk = {
    files,
    most: Number.POSITIVE_INFINITY,
    names: async () => [...files.keys()].sort(),
    async open(name) {
      const kept = files.get(name) ?? { bytes: Buffer.alloc(0), synced: 0 };
      files.set(name, kept);
      return fileOf(
        kept,
        () => disk.most - [...files.values()].reduce((sum, it) => sum + it.bytes.length, 0),
      );
    },
    remove: async (name) => void files.delete(name),
    cutPower(random) {
      for (const [name, kept] of files) {
        const tail = Buffer.from(kept.bytes.subarray(kept.synced));
        const left = tail.subarray(0, Math.floor(random() * (tail.length + 1)));
        if (left.length > 0 && random() < 0.3) left.fill(0, Math.floor(random() * left.length));
        if (kept.synced === 0 && random() < 0.5) files.delete(name);
        else
          files.set(name, {
            bytes: Buffer.concat([kept.bytes.subarray(0, kept.synced), left]),
            synced: kept.synced,
          });
      }
    },
    rot(name, share) {
      const { bytes } = files.get(name) ?? { bytes: Buffer.alloc(1) };
      const at = Math.floor(share * (bytes.length - 1));
      bytes[at] = (bytes[at] ?? 0) ^ 4;
    },
  };
  return disk;
}

function fileOf(kept: Kept, free: () => number): LongFile {
  return {
    get size() {
      return kept.bytes.length;
    },
    read: async (offset, length) => Buffer.from(kept.bytes.subarray(offset, offset + length)),
    async append(bytes) {
      if (bytes.length > free()) {
        throw new AgentError({ code: 'disk.full', exit: 'storage', message: 'no space left on the disk' });
      }
      kept.bytes = Buffer.concat([kept.bytes, bytes]);
    },
    sync: async () => {
      kept.synced = kept.bytes.length;
    },
    cut: async (size) => {
      kept.bytes = kept.bytes.subarray(0, size);
      kept.synced = Math.min(kept.synced, size);
    },
    close: async () => {},
  };
}

/** Whether a disk has room for its takeover. Pure. */
import { BACKUP_ROOM } from '../../../base/media/gpt.ts';
import { bytesText } from '../../../base/media/progress.ts';

const MIB = 1024 * 1024;
/** ext4 keeps some free blocks even from root. */
const MARGIN = 64 * MIB;

/** Of the old root. */
export interface Usage {
  /** What is kept. */
  readonly bytes: number;
  readonly files: number;
  readonly freeBytes: number;
}

/** The file system that holds the copy, with its tables and journal. The first boot grows it to its partition. */
export function stateSize({ bytes, files }: Usage): { bytes: number; inodes: number } {
  const size = Math.ceil((bytes * 1.04 + files * 512) / MIB + 128) * MIB;
  return { bytes: size, inodes: Math.ceil(Math.max(size / 16_384, files * 1.1 + 1024)) };
}

/** Where the last partition ends. */
export function endOf(diskBytes: number): number {
  return Math.floor((diskBytes - BACKUP_ROOM) / MIB) * MIB;
}

/** Behind both roots. */
export function stateOffset(root: { readonly offset: number; readonly length: number }): number {
  return root.offset + 2 * root.length;
}

/** @returns undefined when the data fits beside itself on the old root, and into the state partition */
export function lackOfRoom(
  usage: Usage,
  diskBytes: number,
  stateAt: number,
): { message: string; fix: string } | undefined {
  const { bytes } = stateSize(usage);
  const [lack] = [
    { where: 'free on the old root', needs: bytes + MARGIN, has: usage.freeBytes },
    { where: 'in the state partition', needs: bytes, has: Math.max(0, endOf(diskBytes) - stateAt) },
  ].sort((a, b) => b.needs - b.has - (a.needs - a.has));
  if (lack === undefined || lack.needs <= lack.has) return undefined;
  const [kept, needs, has] = [usage.bytes, lack.needs, lack.has].map(bytesText);
  return {
    message: `not enough room: keeping ${kept} requires ${needs} ${lack.where}, which has ${has}`,
    fix: `on the old system, move ${bytesText(lack.needs - lack.has)} of files to another disk, then retry`,
  };
}

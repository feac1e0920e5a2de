/** Every write of a guest to its disk, by QEMU's driver blklogwrites. The format is that of Linux's dm-log-writes. */
import { closeSync, openSync, readSync, writeFileSync } from 'node:fs';

const SECTOR = 512;
const DISCARD = 4n;

/** In the place of the name of a raw file. */
export function withWriteLog(file: string, log: string): string {
  writeFileSync(log, '');
  const [disk, to] = [file, log].map((filename) => ({ driver: 'file', filename }));
  return `json:${JSON.stringify({ driver: 'raw', file: { driver: 'blklogwrites', file: disk, log: to } })}`;
}

/** In their order. */
export function* writesIn(log: string): Generator<{ readonly offset: number; readonly bytes: Buffer }> {
  const descriptor = openSync(log, 'r');
  const next = (length: number): Buffer => {
    const bytes = Buffer.alloc(length);
    return bytes.subarray(0, readSync(descriptor, bytes));
  };
  try {
    next(SECTOR);
    for (let entry = next(SECTOR); entry.length === SECTOR; entry = next(SECTOR)) {
      const [offset = 0, length = 0] = [0, 8].map((at) => Number(entry.readBigUInt64LE(at)) * SECTOR);
      if (length > 0 && (entry.readBigUInt64LE(16) & DISCARD) === 0n) yield { offset, bytes: next(length) };
    }
  } finally {
    closeSync(descriptor);
  }
}

/** Source: Microsoft, FAT32 File System Specification 1.03, "FAT Directory Structure", "FAT Long Directory Entries". */
import { ENTRY_SIZE } from './geometry.ts';

const ATTRIBUTES = { label: 0x08, folder: 0x10, file: 0x20, longName: 0x0f } as const;

export interface DirectoryEntry {
  readonly kind: 'label' | 'folder' | 'file';
  readonly name: string;
  /** Its first; 0 without any, and for the root folder. */
  readonly cluster: number;
  /** Bytes of a file. */
  readonly size?: number;
}

/** Where the 13 characters of an entry of a long name are. */
const CHARACTERS = [1, 3, 5, 7, 9, 14, 16, 18, 20, 22, 24, 28, 30];
const SHORT = /^([A-Z0-9_-]{1,8})(?:\.([A-Z0-9_-]{1,3}))?$/;
const FIRST_DAY = Date.UTC(1980, 0) / 1_000;

/**
 * Its length depends on kinds and names alone. Pure.
 *
 * @param epoch the time of all entries, seconds since 1970; it is written as UTC
 */
export function encodeDirectory(entries: readonly DirectoryEntry[], epoch: number): Buffer {
  const encoded = entries.flatMap((entry, index) => {
    const { kind, name } = entry;
    if (kind === 'label' || name === '.' || name === '..')
      return [encodeEntry(name.padEnd(11), entry, epoch)];
    const short = shortName(name, index + 1);
    return [...(SHORT.test(name) ? [] : encodeLongName(name, short)), encodeEntry(short, entry, epoch)];
  });
  return Buffer.concat(encoded);
}

/** 8 and 3 characters without the dot. @param number makes it unique in its folder */
function shortName(name: string, number: number): string {
  const capitals = name.toUpperCase();
  const [, base, extension = ''] = SHORT.exec(capitals) ?? [];
  if (base !== undefined) return base.padEnd(8) + extension.padEnd(3);
  const [first = '', ...others] = capitals.replaceAll(/[^A-Z0-9_.-]/g, '_').split('.');
  const tail = `~${number}`;
  return (first.slice(0, 8 - tail.length) + tail).padEnd(8) + (others.at(-1) ?? '').slice(0, 3).padEnd(3);
}

function encodeEntry(short: string, { kind, cluster, size = 0 }: DirectoryEntry, epoch: number): Buffer {
  const at = new Date(Math.max(epoch, FIRST_DAY) * 1_000);
  const time = (at.getUTCHours() << 11) | (at.getUTCMinutes() << 5) | (at.getUTCSeconds() >> 1);
  const date = ((at.getUTCFullYear() - 1980) << 9) | ((at.getUTCMonth() + 1) << 5) | at.getUTCDate();
  const entry = Buffer.alloc(ENTRY_SIZE);
  entry.write(short, 'latin1');
  entry.writeUInt8(ATTRIBUTES[kind], 11);
  for (const offset of [14, 22]) entry.writeUInt16LE(time, offset);
  for (const offset of [16, 18, 24]) entry.writeUInt16LE(date & 0xffff, offset);
  entry.writeUInt16LE(cluster >>> 16, 20);
  entry.writeUInt16LE(cluster & 0xffff, 26);
  entry.writeUInt32LE(size, 28);
  return entry;
}

/** The end of the name comes first. */
function encodeLongName(name: string, short: string): Buffer[] {
  const checksum = Buffer.from(short).reduce((sum, byte) => (((sum & 1) << 7) + (sum >> 1) + byte) & 0xff, 0);
  const count = Math.ceil(name.length / CHARACTERS.length);
  const padded = `${name}\0`.padEnd(count * CHARACTERS.length, '\uffff');
  return Array.from({ length: count }, (_, part) => {
    const entry = Buffer.alloc(ENTRY_SIZE);
    entry.writeUInt8((part + 1) | (part + 1 === count ? 0x40 : 0), 0);
    entry.writeUInt8(ATTRIBUTES.longName, 11);
    entry.writeUInt8(checksum, 13);
    for (const [index, offset] of CHARACTERS.entries()) {
      entry.writeUInt16LE(padded.charCodeAt(part * CHARACTERS.length + index), offset);
    }
    return entry;
  }).reverse();
}

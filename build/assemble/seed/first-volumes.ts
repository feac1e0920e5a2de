/** Seeds of the first release have no mark. They are recognized by what else shows that nobody has changed them. Pure. */
import { SEED_LABEL, type SeedFile, volumeId } from '../../../firstboot/seed.ts';

const DATE = '2026010100000000';
/** In the order in which the serial number covers them. */
const NAMES = [
  ...['README.txt', 'clusteros/cluster.key', 'clusteros/cluster.token', 'clusteros/node.yaml'],
  ...['meta-data', 'network-config', 'user-data'],
];
export const MOST_FILES = NAMES.length;
const FAT_BYTES = 4096 * 1024;

/**
 * xorriso gave it our fixed time; a tool that edits an ISO 9660 image changes that date, or appends a session. The offsets
 * are those of the primary volume descriptor: ECMA-119, section 8.4.
 */
export function isFirstIso(bytes: Buffer): boolean {
  const field = (at: number, length: number) => bytes.toString('latin1', 32_768 + at, 32_768 + at + length);
  const isOurs = field(1, 5) === 'CD001' && field(40, 32).trim() === SEED_LABEL;
  if (!isOurs || field(813, 16) !== DATE || field(830, 16) !== DATE) return false;
  return bytes.readUInt32LE(32_768 + 80) * 2048 === bytes.length;
}

export function mayBeFirstFat(bytes: Buffer): boolean {
  return bytes.length === FAT_BYTES && bytes.toString('latin1', 43, 54).trim() === SEED_LABEL;
}

/** The serial number of a FAT seed is a digest of its files. @param found all that are on it */
export function matchesSerial(bytes: Buffer, found: readonly SeedFile[]): boolean {
  const inOrder = found.toSorted((a, b) => NAMES.indexOf(a.path) - NAMES.indexOf(b.path));
  return bytes.readUInt32LE(39) === Number.parseInt(volumeId(inOrder), 16);
}

/** Source: Microsoft, FAT32 File System Specification 1.03, "Boot Sector and BPB", "FAT32 FSInfo Sector Structure". */
import { ENTRY_SIZE, FIRST_CLUSTER, type Geometry } from './geometry.ts';

export interface Identity {
  /** Capitals, at most 11. */
  readonly label: string;
  /** 8 hexadecimal digits. */
  readonly volume: string;
}

/** A fixed disk. */
export const MEDIA = 0xf8;
const [INFO_SECTOR, BACKUP_SECTOR] = [1, 6];
/** `int 0x18`, which has a BIOS try its next device; then `hlt` for ever. */
const NOT_BOOTABLE = [0xcd, 0x18, 0xf4, 0xeb, 0xfd];

/** The reserved sectors. Pure. @param used clusters, all at the front */
export function encodeReserved(geometry: Geometry, identity: Identity, used: number): Buffer {
  const { bits, sector, reserved, clusters } = geometry;
  const bytes = Buffer.alloc(reserved);
  encodeBootSector(geometry, identity).copy(bytes);
  if (bits !== 32) return bytes;
  const info = bytes.subarray(INFO_SECTOR * sector);
  info.write('RRaA', 0, 'latin1');
  info.write('rrAa', 484, 'latin1');
  info.writeUInt32LE(clusters - used, 488);
  // Where to look for a free one: the last that was taken.
  info.writeUInt32LE(FIRST_CLUSTER + used - 1, 492);
  info.writeUInt16LE(0xaa55, 510);
  bytes.copy(bytes, BACKUP_SECTOR * sector, 0, 2 * sector);
  return bytes;
}

function encodeBootSector(geometry: Geometry, { label, volume }: Identity): Buffer {
  const { bits, size, sector, cluster, reserved, table, root } = geometry;
  const boot = Buffer.alloc(512);
  const sectors = size / sector;
  /** Of the fields that all kinds have behind their own. */
  const rest = bits === 32 ? 64 : 36;
  const code = rest + 26;
  boot.set([0xeb, code - 2, 0x90]);
  // The name that the specification advises: some drivers look at it.
  boot.write('MSWIN4.1', 3, 'latin1');
  boot.writeUInt16LE(sector, 11);
  boot.writeUInt8(cluster / sector, 13);
  boot.writeUInt16LE(reserved / sector, 14);
  boot.writeUInt8(2, 16);
  boot.writeUInt16LE(root / ENTRY_SIZE, 17);
  if (sectors < 0x1_0000) boot.writeUInt16LE(sectors, 19);
  else boot.writeUInt32LE(sectors, 32);
  boot.writeUInt8(MEDIA, 21);
  // Sectors of a track, and heads: mtools wants whole tracks.
  boot.writeUInt16LE(32, 24);
  boot.writeUInt16LE(8, 26);
  if (bits === 32) {
    boot.writeUInt32LE(table / sector, 36);
    boot.writeUInt32LE(FIRST_CLUSTER, 44);
    boot.writeUInt16LE(INFO_SECTOR, 48);
    boot.writeUInt16LE(BACKUP_SECTOR, 50);
  } else boot.writeUInt16LE(table / sector, 22);
  boot.set([0x80, 0, 0x29], rest);
  boot.writeUInt32LE(Number.parseInt(volume, 16), rest + 3);
  boot.write(`${label.padEnd(11)}FAT${bits}   `, rest + 7, 'latin1');
  boot.set(NOT_BOOTABLE, code);
  boot.writeUInt16LE(0xaa55, 510);
  return boot;
}

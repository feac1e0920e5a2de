/** Where the parts of a FAT are. Source: Microsoft, FAT32 File System Specification 1.03, "FAT Type Determination". */
import { upTo } from '../up-to.ts';

export interface FatShape {
  /** Bytes of the volume, whole MiB. */
  readonly size: number;
  /** Bytes of a sector of the device. */
  readonly sector: 512 | 4096;
  /** Bytes, a power of two from a sector on. Large files are read faster with large clusters. */
  readonly cluster: number;
}

/** All in bytes, but for `bits` and `clusters`. */
export interface Geometry extends FatShape {
  /** Of an entry of a table. Readers tell it from the number of clusters, whatever the volume calls itself. */
  readonly bits: 12 | 16 | 32;
  /** Before the first of the two tables. */
  readonly reserved: number;
  readonly table: number;
  /** The root folder behind the tables; 0 for FAT32, where it has clusters like any other. */
  readonly root: number;
  /** Where {@link FIRST_CLUSTER} is. */
  readonly data: number;
  readonly clusters: number;
}

export const FIRST_CLUSTER = 2;
export const ENTRY_SIZE = 32;
/** The specification advises to stay 16 clusters away from the limits, 4,085 and 65,525. */
const CLUSTERS = { 12: [1, 4_068], 16: [4_101, 65_508], 32: [65_541, 0x0fff_ff00] } as const;

/** Pure. @throws Error when the clusters are too few, or about as many as divide one kind of FAT from the next */
export function geometryOf(shape: FatShape): Geometry {
  const { size, sector, cluster } = shape;
  for (const bits of [32, 16, 12] as const) {
    const table = upTo((size / cluster + FIRST_CLUSTER) * (bits / 8), sector);
    const root = bits === 32 ? 0 : 512 * ENTRY_SIZE;
    const data = upTo((bits === 32 ? 32 : 1) * sector + 2 * table + root, cluster);
    const clusters = Math.floor((size - data) / cluster);
    const [least, most] = CLUSTERS[bits];
    if (clusters < least || clusters > most) continue;
    return { ...shape, bits, reserved: data - root - 2 * table, table, root, data, clusters };
  }
  throw new Error(`no FAT has ${size} bytes in clusters of ${cluster}`);
}

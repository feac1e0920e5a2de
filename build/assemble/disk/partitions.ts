/**
 * The partition table: GPT with a BIOS boot partition, an EFI system partition and the root of this image. The first
 * start adds the place for the next root and the state, which takes the rest of the disk: see image-layers/base/state.ts.
 */
import { makeTable } from '../../../agent/base/media/gpt.ts';
import type { Segment } from '../segments.ts';
import type { DiskIdentifiers } from './identifiers.ts';

const MIB = 1024 * 1024;
const SECTOR = 512;

/** GUIDs of the partitions' types. */
export const PARTITION_TYPES = {
  biosBoot: '21686148-6449-6E6F-744E-656564454649',
  esp: 'C12A7328-F81F-11D2-BA4B-00A0C93EC93B',
  // "Root partition (x86-64)" of the Discoverable Partitions Specification: systemd-repart knows it by its type.
  root: '4F68BCE3-E8CD-4DB1-96E7-FBCAF984B709',
  linux: '0FC63DAF-8483-4772-8E79-3D69D8477DE4',
  // What other systems give a letter or an icon to.
  basicData: 'EBD0A0A2-B9E5-4433-87C0-68B6B72699C7',
} as const;

/** Bytes from the start of the disk, and lengths in bytes. */
export interface DiskLayout {
  readonly size: number;
  readonly biosBoot: { readonly offset: number; readonly length: number };
  readonly esp: { readonly offset: number; readonly length: number };
  readonly root: { readonly offset: number; readonly length: number };
}

export function diskLayout(size: number, rootBytes: number): DiskLayout {
  return {
    size,
    biosBoot: { offset: MIB, length: MIB },
    esp: { offset: 2 * MIB, length: 64 * MIB },
    root: { offset: 66 * MIB, length: rootBytes },
  };
}

/** Both copies of the table. Pure. */
export function partitionTable({ size, biosBoot, esp, root }: DiskLayout, ids: DiskIdentifiers): Segment[] {
  const { primary, backup } = makeTable({ size, sector: SECTOR, uuid: ids.disk }, [
    { name: 'bios-boot', type: PARTITION_TYPES.biosBoot, uuid: ids.biosBoot, ...biosBoot },
    { name: 'esp', type: PARTITION_TYPES.esp, uuid: ids.esp, ...esp },
    { name: 'root-a', type: PARTITION_TYPES.root, uuid: ids.root, ...root },
  ]);
  return [
    { offset: 0, length: primary.length, source: primary },
    { offset: backup.offset, length: backup.bytes.length, source: backup.bytes },
  ];
}

/** A stick as segments: partition table, both boot chains, the seed's partition, the squashfs. */

import { makeTable, type Partition } from '../../../agent/base/media/gpt.ts';
import { sampleFiles } from '../../../firstboot/sample.ts';
import { SEED_LABEL } from '../../../firstboot/seed.ts';
import type { files } from '../../host.ts';
import { biosBoot } from '../disk/bios-boot.ts';
import { bootChain, makeEsp } from '../disk/esp.ts';
import { type DiskIdentifiers, diskIdentifiers } from '../disk/identifiers.ts';
import { PARTITION_TYPES } from '../disk/partitions.ts';
import { buildFat } from '../fat/build.ts';
import type { Stretch } from '../live/image-map.ts';
import { GRUB_MENU, mediumFiles } from '../live/medium.ts';
import { fatInUse } from '../live/tables.ts';
import type { AssembleOptions } from '../options.ts';
import { type DiskImage, imageOf, inOrder, shift } from '../segments.ts';
import { upTo } from '../up-to.ts';

const MIB = 1024 * 1024;
const SECTOR = 512;
/** The smallest FAT32 with clusters of 4096 bytes; kernel and initramfs take a third of it. */
const ESP_SIZE = 264 * MIB;
const ESP_CLUSTER = 4096;
/** Seeds are small, but old systems do not recognize a smaller FAT16. */
const SEED_SIZE = 64 * MIB;
const SEED_CLUSTER = 2048;
/** With its end at whole ones, partitions stay where they are from build to build. Zeros are not written. */
const LIVE_STEP = 1024 * MIB;

export interface Stick {
  readonly image: DiskImage;
  /** What must be written although it holds only zeros. */
  readonly zeros: readonly Stretch[];
}

/** The two volumes of a stick that are made file by file. */
async function stickVolumes(options: AssembleOptions) {
  const { epoch, plan } = options;
  const ids = stickIdentifiers(options.ids);
  const contents = [
    // GRUB's root is this partition, however it was started.
    ...bootChain(options, `configfile ($root)/${GRUB_MENU}\n`),
    ...(await mediumFiles(options, `PARTUUID=${ids.root}`)),
  ];
  const esp = makeEsp(contents, { size: ESP_SIZE, cluster: ESP_CLUSTER, volume: ids.espVolume, epoch });
  const seed = buildFat(
    sampleFiles(plan.name).map(({ path, text }) => ({ path, content: imageOf(Buffer.from(text)) })),
    {
      size: SEED_SIZE,
      sector: SECTOR,
      cluster: SEED_CLUSTER,
      label: SEED_LABEL,
      volume: seedVolume(ids),
      epoch,
    },
  );
  return { esp, seed };
}

/** @param squashfs open while the result is used */
export async function stickImage(
  options: AssembleOptions,
  squashfs: { readonly handle: files.FileHandle; readonly size: number },
): Promise<Stick> {
  const { root } = options;
  const ids = stickIdentifiers(options.ids);
  const { esp, seed } = await stickVolumes(options);
  const layout = stickLayout(ids, squashfs.size);
  const [biosPart, espPart, seedPart, livePart] = layout.partitions;
  const table = makeTable({ size: layout.size, sector: SECTOR, uuid: ids.disk }, layout.partitions);
  const boot = biosBoot(
    await root.read('/usr/lib/grub/i386-pc/boot.img'),
    await root.read('/usr/lib/clusteros/boot/usb.img'),
    { biosBoot: biosPart },
    [{ offset: 0, length: table.primary.length, source: table.primary }],
  );
  const image = inOrder(layout.size, [
    ...boot,
    ...shift(esp.segments, espPart.offset),
    ...shift(seed.segments, seedPart.offset),
    { offset: livePart.offset, length: squashfs.size, source: { handle: squashfs.handle, position: 0 } },
    { offset: table.backup.offset, length: table.backup.bytes.length, source: table.backup.bytes },
  ]);
  return { image, zeros: [inUseAt(esp, espPart.offset), inUseAt(seed, seedPart.offset)] };
}

/** The second partition is where GRUB for BIOS looks: see build/rootfs/hooks/customize. */
function stickLayout(
  ids: DiskIdentifiers,
  squashfs: number,
): { readonly size: number; readonly partitions: [Partition, Partition, Partition, Partition] } {
  const seedAt = 2 * MIB + ESP_SIZE;
  const liveAt = seedAt + SEED_SIZE;
  const liveLength = upTo(squashfs, LIVE_STEP);
  const { biosBoot: bios, linux, basicData, esp } = PARTITION_TYPES;
  return {
    // The last MiB holds the backup of the table.
    size: liveAt + liveLength + MIB,
    partitions: [
      { name: 'bios-boot', type: bios, uuid: ids.biosBoot, offset: MIB, length: MIB },
      { name: 'esp', type: esp, uuid: ids.esp, offset: 2 * MIB, length: ESP_SIZE },
      { name: 'seed', type: basicData, uuid: ids.rootFileSystem, offset: seedAt, length: SEED_SIZE },
      { name: 'live', type: linux, uuid: ids.root, offset: liveAt, length: liveLength },
    ],
  };
}

/** They differ from those of the installed disk: both can be in the same machine. */
function stickIdentifiers(installed: DiskIdentifiers): DiskIdentifiers {
  return diskIdentifiers(`${installed.disk}/stick`);
}

function seedVolume(ids: DiskIdentifiers): string {
  return ids.disk.slice(0, 8);
}

function inUseAt(volume: DiskImage, offset: number): Stretch {
  const { from, to } = fatInUse(volume);
  return { from: from + offset, to: to + offset };
}

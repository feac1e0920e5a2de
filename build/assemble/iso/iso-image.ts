/**
 * The target iso: the live installer as a disc. Hybrid: written to a stick as it is, it starts from there too, by BIOS
 * and by UEFI.
 *
 * Source: xorriso's manual (xorrisofs(1)), and what grub-mkrescue(1) does with it.
 */

import * as path from 'node:path';
import { bothOrNeither } from '../../both-or-neither.ts';
import { files, run } from '../../host.ts';
import { bootChain, makeEsp } from '../disk/esp.ts';
import { type DiskIdentifiers, diskIdentifiers } from '../disk/identifiers.ts';
import { PARTITION_TYPES } from '../disk/partitions.ts';
import { GRUB_MENU, mediumFiles } from '../live/medium.ts';
import { share } from '../live/share.ts';
import { liveSquashfs } from '../live/squashfs.ts';
import type { AssembleOptions } from '../options.ts';
import { type DiskImage, eachPiece, imageOf } from '../segments.ts';
import { upTo } from '../up-to.ts';
import { writeAt } from '../write-at.ts';

const MIB = 1024 * 1024;

export async function assembleIso(file: string, options: AssembleOptions): Promise<void> {
  const { epoch, workFolder, signal } = options;
  const { disk } = discIdentifiers(options);
  const tree = path.join(workFolder, 'disc');
  // xorriso cannot go back in it, so its digest may be taken while it grows.
  const output = await files.openFile(file, 'ax');
  try {
    const [squashfs, { placed, hybrid, esp }] = await bothOrNeither(
      signal,
      (both) => liveSquashfs({ ...options, signal: both, onProgress: share(options, 0, 0.8) }),
      (both) => placeFiles(tree, { ...options, signal: both }),
    );
    share(options, 0.8, 1)(1, 2);
    const all = [{ path: 'live/system.squashfs', source: squashfs }, ...placed];
    await run(
      isoArgv({
        label: discLabel(disk),
        disk,
        epoch,
        hybrid: hybrid.source,
        esp: esp.source,
        placed: all,
      }),
      { signal, output: output.fd, env: { SOURCE_DATE_EPOCH: String(epoch) } },
    );
  } finally {
    await output.close();
    await files.remove(tree);
  }
}

/** They differ from those of the installed disk: both can be in the same machine. */
function discIdentifiers({ ids }: AssembleOptions): DiskIdentifiers {
  return diskIdentifiers(`${ids.disk}/disc`);
}

/** What is on the disc beside the squashfs, and what xorriso puts around its files. */
async function placeFiles(tree: string, options: AssembleOptions) {
  const { root, plan, epoch } = options;
  const ids = discIdentifiers(options);
  const label = discLabel(ids.disk);
  const placed: Placed[] = [];
  for (const { path: name, content } of await mediumFiles(options, `LABEL=${label}`)) {
    placed.push(await place(tree, name, content));
  }
  placed.push(await place(tree, CD_IMAGE, root.file('/usr/lib/clusteros/boot/cd.img')));
  const hybrid = await place(tree, 'hybrid.img', root.file('/usr/lib/grub/i386-pc/boot_hybrid.img'));
  const stub = `search --no-floppy --set=root --label ${label}\nconfigfile ($root)/${GRUB_MENU}\n`;
  const contents = bootChain(options, stub);
  // GRUB takes the disc itself for the place that it was started from, where El Torito's image was.
  placed.push(await place(tree, `${plan.base.secureBoot.grubFolder}/grub.cfg`, imageOf(Buffer.from(stub))));
  const bytes = contents.reduce((sum, { content }) => sum + content.size, 0);
  const size = 34 * MIB + upTo(bytes, MIB);
  const volume = makeEsp(contents, { size, volume: ids.espVolume, epoch });
  return { placed, hybrid, esp: await place(tree, 'esp.img', volume) };
}

interface Placed {
  /** From the root of the disc. */
  readonly path: string;
  /** One of our files. */
  readonly source: string;
}

async function place(tree: string, name: string, content: DiskImage): Promise<Placed> {
  const source = path.join(tree, name.replaceAll('/', '_'));
  await files.makeFolder(tree);
  await files.withNewFile(source, 'w', async (out) => {
    await out.truncate(content.size);
    await eachPiece(content, async ({ offset, bytes }) => void (await writeAt(out, bytes, offset)));
  });
  return { path: name, source };
}

const CD_IMAGE = 'boot/grub/cd.img';

/** At most 16 characters, capitals and digits: every reader shows them as they are. */
export function discLabel(uuid: string): string {
  return `CLUSTEROS_${uuid.slice(-6).toUpperCase()}`;
}

interface IsoInput {
  readonly label: string;
  readonly disk: string;
  readonly epoch: number;
  readonly hybrid: string;
  readonly esp: string;
  readonly placed: readonly Placed[];
}

/** Pure: a golden holds it. */
export function isoArgv({ label, disk, epoch, hybrid, esp, placed }: IsoInput): string[] {
  const date = new Date(epoch * 1000).toISOString().replace(/[-:T]/g, '').slice(0, 14);
  return [
    ...['xorriso', '-as', 'mkisofs', '-quiet', '-volid', label, '-iso-level', '3', '-rational-rock'],
    ...[`--modification-date=${date}00`, '--set_all_file_dates', `${date}00`, '--gpt_disk_guid', disk],
    // BIOS: from a disc by El Torito, from a stick by the code in its first sector, which knows where cd.img is.
    ...['--grub2-mbr', hybrid, '-partition_offset', '16', '--mbr-force-bootable'],
    ...['-b', CD_IMAGE, '-no-emul-boot', '-boot-load-size', '4', '-boot-info-table', '--grub2-boot-info'],
    // UEFI: the same bytes are El Torito's image and a partition.
    ...['-append_partition', '2', PARTITION_TYPES.esp, esp, '-appended_part_as_gpt'],
    ...['-eltorito-alt-boot', '-e', '--interval:appended_partition_2:all::', '-no-emul-boot'],
    // The order on the disc would follow from the numbers of our inodes otherwise.
    ...placed.flatMap(({ path: name }, index) => [
      '--sort-weight',
      String(placed.length - index),
      `/${name}`,
    ]),
    ...['-graft-points', ...placed.map(({ path: name, source }) => `/${name}=${source}`)],
  ];
}

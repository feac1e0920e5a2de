/** The EFI system partition: shim, the signed GRUB, and a few lines that lead it on. */
import type { Plan } from '../../definition/plan.ts';
import { buildFat, type FatFile, type FatOptions } from '../fat/build.ts';
import type { RootTree } from '../root-tree.ts';
import { type DiskImage, imageOf } from '../segments.ts';

/**
 * The signed chain at the removable-media path, which every firmware tries, and the stub where the signed GRUB looks
 * for it.
 */
export function bootChain(
  { root, plan }: { readonly root: RootTree; readonly plan: Plan },
  stub: string,
): FatFile[] {
  const { shim, mokManager, grub, grubFolder } = plan.base.secureBoot;
  return [
    { path: 'EFI/BOOT/BOOTX64.EFI', content: root.file(shim) },
    { path: 'EFI/BOOT/mmx64.efi', content: root.file(mokManager) },
    { path: 'EFI/BOOT/grubx64.efi', content: root.file(grub) },
    { path: `${grubFolder}/grub.cfg`, content: imageOf(Buffer.from(stub)) },
  ];
}

type EspOptions = Pick<FatOptions, 'size' | 'volume' | 'epoch'> &
  Partial<Pick<FatOptions, 'sector' | 'cluster'>>;

/**
 * A cluster is a sector unless given, so that a small one is a FAT32 too. With sectors of 4096 bytes it is a FAT16: firmware
 * that counts clusters rejects a FAT32 of that size.
 */
export function makeEsp(contents: readonly FatFile[], options: EspOptions): DiskImage {
  const { sector = 512, cluster = sector } = options;
  return buildFat(contents, { ...options, sector, cluster, label: 'ESP' });
}

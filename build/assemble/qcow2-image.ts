/** The target qcow2: partition table, both boot chains and the root, compressed into one file. */
import { IMAGE_IDS_MARK } from '../../agent/node/installer/fresh-ids.ts';
import { repartFiles } from '../../image-layers/base/state.ts';
import type { LayerFile } from '../../image-layers/layer.ts';
import type { Plan } from '../definition/plan.ts';
import { humanSize } from '../definition/size.ts';
import { OperatorError } from '../errors.ts';
import { files } from '../host.ts';
import { biosBoot } from './disk/bios-boot.ts';
import { bootChain, makeEsp } from './disk/esp.ts';
import { GRUB_STUB, grubMenu } from './disk/grub-config.ts';
import { diskLayout, partitionTable } from './disk/partitions.ts';
import { writeQcow2 } from './disk/qcow2.ts';
import { FileSystemFull } from './ext4/allocate.ts';
import type { AssembleOptions } from './options.ts';
import { assertRoom, rootFileSystem } from './root-file-system.ts';
import { type DiskImage, inOrder, shift } from './segments.ts';

/** zstd level: three quarters of the time of level 3, for 2 % more bytes. */
const LEVEL = 1;

export async function assembleQcow2(file: string, options: AssembleOptions): Promise<void> {
  const image = await diskImage(options);
  await files.withNewFile(file, 'wx', async (handle) => {
    await writeQcow2(handle, image, {
      level: LEVEL,
      signal: options.signal,
      ...(options.onProgress === undefined ? {} : { onProgress: options.onProgress }),
    });
  });
}

/** Files of a system on a disk. The kernel decides what `/` is mounted from, so there is no id here either. */
export function diskFiles(plan: Plan): LayerFile[] {
  const menu = grubMenu({
    title: `Cluster-OS (${plan.base.name})`,
    kernelLinks: plan.base.kernelLinks,
    console: plan.initramfs === 'metal' ? 'screen' : 'serial',
  });
  return [
    {
      path: '/etc/fstab',
      mode: 0o644,
      text: '/dev/root / ext4 defaults,errors=remount-ro,x-systemd.growfs 0 1\n',
    },
    ...repartFiles(plan.rootBytes),
    { path: IMAGE_IDS_MARK, mode: 0o644, text: 'The ids of this disk are those of its image.\n' },
    { path: '/boot/grub/clusteros.cfg', mode: 0o644, text: menu },
  ];
}

/** The whole disk as segments. */
export async function diskImage(options: AssembleOptions): Promise<DiskImage> {
  const { plan, root, ids, epoch } = options;
  assertRoom(root, plan);
  const layout = diskLayout(plan.diskBytes, plan.rootBytes);
  const table = partitionTable(layout, ids);
  const esp = makeEsp(bootChain(options, GRUB_STUB), {
    size: layout.esp.length,
    volume: ids.espVolume,
    epoch,
  });
  const boot = biosBoot(
    await root.read('/usr/lib/grub/i386-pc/boot.img'),
    await root.read('/boot/grub/i386-pc/core.img'),
    layout,
    table,
  );
  return inOrder(layout.size, [
    ...boot,
    ...shift(esp.segments, layout.esp.offset),
    ...shift(rootOfDisk(options, layout.root.length).segments, layout.root.offset),
  ]);
}

function rootOfDisk(options: AssembleOptions, size: number): DiskImage {
  try {
    return rootFileSystem(options, size);
  } catch (cause) {
    if (!(cause instanceof FileSystemFull)) throw cause;
    throw new OperatorError({
      code: 'disk.too-small',
      message: `the system does not fit into a root of ${humanSize(size)}: ${cause.message}`,
      fix: 'raise disk.root in the definition',
      cause,
    });
  }
}

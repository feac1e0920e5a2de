/** What the installer writes: see agent/node/installer/image-folder.ts, which reads it. */

import { INSTALL_FILE, type InstallFile } from '../../../agent/node/installer/image-folder.ts';
import { smallestDisk } from '../../../image-layers/base/state.ts';
import { biosBoot } from '../disk/bios-boot.ts';
import { bootChain, makeEsp } from '../disk/esp.ts';
import { GRUB_STUB } from '../disk/grub-config.ts';
import { diskLayout, PARTITION_TYPES } from '../disk/partitions.ts';
import type { AssembleOptions } from '../options.ts';
import { assertRoom, smallestRootFileSystem } from '../root-file-system.ts';
import { type DiskImage, imageOf } from '../segments.ts';
import type { AddFile } from '../squashfs/write.ts';
import { mapImage, type Stretch } from './image-map.ts';
import { ext4Tables, fatInUse } from './tables.ts';

const FOLDER = 'install';
const ROOT_FILE = 'root.ext4';

/** The table's place does not depend on the disk: any size will do. */
const SOME_DISK = 2 ** 33;
const CODE_END = 440;

/** Adds the folder of the installer to a squashfs. */
export async function addInstallSource(add: AddFile, options: AssembleOptions): Promise<void> {
  const { root, ids, plan } = options;
  const put = async (file: string, image: DiskImage, zeros: readonly Stretch[]) => {
    const take = add({ path: `${FOLDER}/${file}`, mode: 0o644, size: image.size });
    const map = await mapImage(image, zeros, async (piece) => {
      options.signal.throwIfAborted();
      await take(piece);
      if (file === ROOT_FILE) options.onProgress?.(piece.offset, image.size);
    });
    return { file, map };
  };
  const putWhole = (file: string, bytes: Uint8Array) =>
    put(file, imageOf(bytes), [{ from: 0, to: bytes.length }]);
  assertRoom(root, plan);
  const image = smallestRootFileSystem(options);
  const system = await put(ROOT_FILE, image, ext4Tables(image));
  const layout = diskLayout(SOME_DISK, plan.rootBytes);
  const putEsp = (file: string, sector: 512 | 4096) => {
    const shape = { size: layout.esp.length, sector, volume: ids.espVolume, epoch: options.epoch };
    const esp = makeEsp(bootChain(options, GRUB_STUB), shape);
    return put(file, esp, [fatInUse(esp)]);
  };
  const table = { offset: 0, length: 512, source: Buffer.alloc(512) };
  const [code, core] = biosBoot(
    await root.read('/usr/lib/grub/i386-pc/boot.img'),
    await root.read('/boot/grub/i386-pc/core.img'),
    layout,
    [table],
  );
  if (!(code?.source instanceof Uint8Array) || !(core?.source instanceof Uint8Array)) {
    throw new Error("GRUB's code is not in memory");
  }
  const described: InstallFile = {
    version: 1,
    name: `Cluster-OS (${plan.name}, ${plan.base.name})`,
    uuid: ids.disk,
    smallestDisk: smallestDisk(plan.rootBytes),
    bootCode: Buffer.from(code.source.subarray(0, CODE_END)).toString('base64'),
    partitions: [
      {
        name: 'bios-boot',
        type: PARTITION_TYPES.biosBoot,
        uuid: ids.biosBoot,
        ...layout.biosBoot,
        content: await putWhole('core.img', core.source),
      },
      {
        name: 'esp',
        type: PARTITION_TYPES.esp,
        uuid: ids.esp,
        ...layout.esp,
        content: await putEsp('esp.img', 512),
        content4096: await putEsp('esp4096.img', 4096),
      },
      {
        name: 'root-a',
        type: PARTITION_TYPES.root,
        uuid: ids.root,
        ...layout.root,
        content: system,
      },
    ],
  };
  await putWhole(INSTALL_FILE, Buffer.from(`${JSON.stringify(described)}\n`));
}

/** The targets upgrade and upgrade-qcow2: a root file system in chunks. agent/node/slots/bundle.ts describes the format. */
import { constants, zstdCompressSync } from 'node:zlib';
import {
  type Header,
  headerSchema,
  type IndexLine,
  indexOf,
  recordOf,
} from '../../../agent/node/slots/bundle.ts';
import { CUT_WINDOW, cutWindow } from '../../../agent/node/slots/cut.ts';
import { files } from '../../host.ts';
import { mapImage } from '../live/image-map.ts';
import { ext4Tables } from '../live/tables.ts';
import type { AssembleOptions } from '../options.ts';
import { smallestRootFileSystem } from '../root-file-system.ts';
import { IMAGE_RECORD } from '../root-tree.ts';
import type { DiskImage } from '../segments.ts';
import type { Tree } from '../tree/node.ts';
import { partsOf } from './parts.ts';

/** The headroom that a new disk keeps is for this root: only a node knows whether it fits. */
export async function assembleUpgrade(file: string, options: AssembleOptions): Promise<void> {
  const { plan, root } = options;
  const software = [...root.packages, ...plan.largeFiles.flatMap(({ component }) => component ?? [])];
  const about = headerSchema.omit({ map: true }).parse({
    ...JSON.parse((await root.read(IMAGE_RECORD)).toString()),
    version: 1,
    variant: plan.initramfs,
    packages: Object.fromEntries(software.map(({ name, version }) => [name, version])),
  });
  await writeBundle(file, { ...options, about, tree: root.tree, image: smallestRootFileSystem(options) });
}

interface BundleInput extends Pick<AssembleOptions, 'signal' | 'onProgress'> {
  readonly about: Omit<Header, 'map'>;
  readonly tree: Tree;
  /** The ext4 of the tree. */
  readonly image: DiskImage;
}

/** Write the bundle, and its index beside it. */
export async function writeBundle(
  file: string,
  { about, tree, image, signal, onProgress }: BundleInput,
): Promise<void> {
  const map = await mapImage(image, ext4Tables(image), async () => signal.throwIfAborted());
  const lines: (Header | IndexLine)[] = [{ ...about, map }];
  const written = new Set<string>();
  await files.withNewFile(file, 'wx', async (handle) => {
    const records: Buffer[] = [];
    const flush = (): Promise<void> => handle.writeFile(Buffer.concat(records.splice(0)));
    for (const part of partsOf(image, tree)) {
      if (part.file !== undefined) lines.push(part.file);
      for (let done = 0; done < part.length; ) {
        signal.throwIfAborted();
        const window = await part.read(done, Math.min(CUT_WINDOW, part.length - done));
        for (const { sha256, offset, length } of cutWindow(window)) {
          const place = [sha256, part.offset + done, length] as const;
          lines.push(part.file === undefined ? place : [...place, part.inFile + done]);
          if (!written.has(sha256)) records.push(recordOf(sha256, window.subarray(offset, offset + length)));
          written.add(sha256);
          done += length;
        }
        if (records.length < 256) continue;
        await flush();
        onProgress?.(part.offset + done, image.size);
      }
    }
    await flush();
  });
  const text = lines.map((line) => `${JSON.stringify(line)}\n`).join('');
  const index = zstdCompressSync(text, { params: { [constants.ZSTD_c_compressionLevel]: 9 } });
  await files.withNewFile(indexOf(file), 'wx', (handle) => handle.writeFile(index));
}

/**
 * The squashfs of a live medium: the system that is installed, as the bytes of its root file system, and the few
 * files that the live system has over it. The live system runs from the same bytes, mounted read-only, so nothing is
 * stored twice, and the installer verifies exactly what the build made.
 */
import * as path from 'node:path';
import { LIVE_FILES } from '../../../image-layers/live/layer.ts';
import { files } from '../../host.ts';
import type { AssembleOptions } from '../options.ts';
import { writeSquashfs } from '../squashfs/write.ts';
import { addInstallSource } from './install-source.ts';

/** Both media of one build carry the same squashfs: it is made once. @returns its path in the work folder */
export async function liveSquashfs(options: AssembleOptions): Promise<string> {
  const { ids, workFolder } = options;
  const file = path.join(workFolder, `live-${ids.disk}.squashfs`);
  if (await files.exists(file)) return file;
  const half = `${file}.part`;
  await files.withNewFile(half, 'w', (out) =>
    writeSquashfs(out, options.epoch, async (add) => {
      await addInstallSource(add, options);
      for (const { path: name, mode, text } of LIVE_FILES) {
        const bytes = Buffer.from(text);
        await add({ path: `live${name}`, mode, size: bytes.length })({ offset: 0, bytes });
      }
    }),
  );
  await files.moveIntoPlace(half, file);
  return file;
}

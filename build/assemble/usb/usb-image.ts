/** The target usb: a live installer as `.img.zst`, and its block map beside it. */
import { writeBmap } from '../../flash/bmap.ts';
import { files } from '../../host.ts';
import { mapImage } from '../live/image-map.ts';
import { share } from '../live/share.ts';
import { liveSquashfs } from '../live/squashfs.ts';
import type { AssembleOptions } from '../options.ts';
import { stickImage } from './stick.ts';
import { writeZstdFile } from './zstd-file.ts';

/** As bmaptool and `flash` look for it. */
export function bmapOf(file: string): string {
  return file.replace(/\.zst$/, '.bmap');
}

export async function assembleUsb(file: string, options: AssembleOptions): Promise<void> {
  const onProgress = share(options, 0.6, 1);
  const live = await liveSquashfs({ ...options, onProgress: share(options, 0, 0.6) });
  const squashfs = await files.openFile(live, 'r');
  try {
    const { size } = await squashfs.stat();
    const { image, zeros } = await stickImage(options, { handle: squashfs, size });
    const map = await files.withNewFile(file, 'wx', (out) =>
      writeZstdFile(out, image.size, (take) =>
        mapImage(image, zeros, async (piece) => {
          options.signal.throwIfAborted();
          await take(piece);
          onProgress(piece.offset + piece.bytes.length, image.size);
        }),
      ),
    );
    await files.writeAtomic(bmapOf(file), writeBmap(map));
  } finally {
    await squashfs.close();
  }
}

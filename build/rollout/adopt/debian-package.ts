/** A Debian package without Debian's tools: an archive of two tar files. Source: deb(5). */
import { createZstdCompress } from 'node:zlib';
import type { LayerFile, LayerLink } from '../../../image-layers/layer.ts';
import { applyOverlay } from '../../assemble/tree/overlay.ts';
import { writeAt } from '../../assemble/write-at.ts';
import { files } from '../../host.ts';
import { gnuTar } from './gnu-tar.ts';

interface PackageContent {
  /** `control`, `postinst` and others, by name. */
  readonly control: Readonly<Record<string, string>>;
  readonly files: readonly LayerFile[];
  readonly links: readonly LayerLink[];
  /** Read while the package is written. */
  readonly programs: readonly { readonly path: string; readonly mode: number; readonly file: string }[];
}

/** The same content gives the same bytes: no time of the build is in them. */
const EPOCH = 315_532_800;

/** @throws OperatorError `file.unwritable`, `disk.full`; what is written by then stays */
export async function writeDebianPackage(
  place: string,
  { control, files: texts, links, programs }: PackageContent,
  signal: AbortSignal,
): Promise<void> {
  const opened: files.FileHandle[] = [];
  const none = { files: [], links: [], units: [], removes: [], programs: [] };
  try {
    const large = [];
    for (const { path, mode, file } of programs) {
      const handle = await files.openFile(file, 'r');
      opened.push(handle);
      large.push({ path, mode, size: (await handle.stat()).size, source: { handle, position: 0 } });
    }
    const scripts = Object.entries(control).map(([name, text]) => ({
      path: `/${name}`,
      mode: text.startsWith('#!') ? 0o755 : 0o644,
      text,
    }));
    const members = [
      { name: 'control.tar.zst', tree: applyOverlay(new Map(), { ...none, files: scripts }, EPOCH) },
      {
        name: 'data.tar.zst',
        tree: applyOverlay(new Map(), { ...none, files: texts, links, programs: large }, EPOCH),
      },
    ];
    // Every system has them, and they belong to no package: dpkg would remove them with the last file.
    for (const folder of ['usr/local/bin', 'usr/local']) members[1]?.tree.delete(folder);
    await files.withNewFile(place, 'wx', async (handle) => {
      const start = Buffer.concat([
        Buffer.from('!<arch>\n'),
        arHeader('debian-binary', 4),
        Buffer.from('2.0\n'),
      ]);
      await writeAt(handle, start, 0);
      let position = start.length;
      for (const { name, tree } of members) {
        const from = position + HEADER;
        let size = 0;
        const tar = gnuTar(tree, signal);
        for await (const bytes of compressed(tar)) {
          await writeAt(handle, bytes, from + size);
          size += bytes.length;
        }
        await writeAt(handle, arHeader(name, size), position);
        if (size % 2 === 1) await writeAt(handle, Buffer.from('\n'), from + size);
        position = from + size + (size % 2);
      }
      await handle.sync();
    });
  } finally {
    await Promise.all(opened.map((handle) => handle.close()));
  }
}

/** Of a member of the archive. */
const HEADER = 60;

async function* compressed(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Buffer> {
  const zstd = createZstdCompress({ chunkSize: 1024 * 1024 });
  const feed = async () => {
    // A chunk may be used again for the next one: it is compressed by then.
    for await (const chunk of chunks)
      await new Promise<void>((resolve, reject) =>
        zstd.write(chunk, (error) => (error ? reject(error) : resolve())),
      );
    zstd.end();
  };
  const fed = feed().catch((error: Error) => void zstd.destroy(error));
  yield* zstd as AsyncIterable<Buffer>;
  await fed;
}

/** The header of a member: times and owners are zero. */
function arHeader(name: string, size: number): Buffer {
  const field = (value: string | number, width: number) => String(value).padEnd(width);
  return Buffer.from(
    `${field(name, 16)}${field(0, 12)}${field(0, 6)}${field(0, 6)}${field('100644', 8)}${field(size, 10)}\`\n`,
    'latin1',
  );
}

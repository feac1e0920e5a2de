/** Finds the chunks of a new image in the files of the running root. Its blocks are of no use: they change while it runs. */
import { hash } from 'node:crypto';
import * as path from 'node:path';
import { openOwn, type RawFile } from '../../base/host/raw-file.ts';
import { type Chunk, LONGEST_CHUNK } from './bundle.ts';
import { CUT_WINDOW, cutWindow } from './cut.ts';

interface LocalChunks extends Disposable {
  /** The verified bytes, which last until the next call. */
  find(chunk: Chunk): Buffer | undefined;
}

export function openLocalChunks(root: string): LocalChunks {
  const memory = Buffer.alloc(LONGEST_CHUNK);
  const window = Buffer.alloc(CUT_WINDOW);
  let open:
    | { readonly name: string; readonly file: RawFile | undefined; places?: Map<string, number> }
    | undefined;
  const close = (): void => open?.file?.[Symbol.dispose]();
  return {
    find({ file: name, inFile, length, sha256 }) {
      if (name === undefined) return undefined;
      if (open?.name !== name) {
        const next = { name, file: openOwn(path.join(root, name)) };
        close();
        open = next;
      }
      const { file } = open;
      if (file === undefined) return undefined;
      const at = (position: number): Buffer | undefined => {
        const bytes = file.read(memory.subarray(0, length), position);
        return hash('sha256', bytes) === sha256 ? bytes : undefined;
      };
      const found = at(open.places?.get(sha256) ?? inFile);
      if (found !== undefined || open.places !== undefined) return found;
      // Only a file that has changed is cut.
      open.places = placesIn(file, window);
      const moved = open.places.get(sha256);
      return moved === undefined ? undefined : at(moved);
    },
    [Symbol.dispose]: close,
  };
}

function placesIn(file: RawFile, window: Buffer): Map<string, number> {
  const places = new Map<string, number>();
  for (let position = 0, before = -1; position > before; ) {
    before = position;
    for (const { sha256, length } of cutWindow(file.read(window, position))) {
      places.set(sha256, position);
      position += length;
    }
  }
  return places;
}

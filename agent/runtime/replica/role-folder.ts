import * as path from 'node:path';
import { files, folders, stableRead } from '../../base/host.ts';
import type { Folder } from './restore-deps.ts';
import { chunkBytes } from './tree.ts';

const NOTHING = new Uint8Array();

interface RoleFolderDeps {
  /** Absolute. */
  readonly folder: string;
  /** Where this node notes that it held the role: in memory, so that it forgets it when the machine starts again. */
  readonly noteFile: string;
}

/**
 * The folder of a role on this node. What it holds need not be on the disk: after a power cut it is made again from the
 * packs, which are.
 */
export function roleFolder({ folder, noteFile }: RoleFolderDeps): Folder {
  const fresh = `${folder}.restoring`;
  const before = `${folder}.before`;
  return {
    async lastHeld() {
      const note = (await files.readLimited(noteFile, 100))?.bytes.toString('utf8').trim();
      return (await files.look(folder))?.kind === 'folder' ? note : undefined;
    },
    async hold(epoch) {
      await files.needFolder(path.dirname(noteFile), 0o700);
      await files.needFolder(folder, 0o700);
      await files.writeVolatile(noteFile, epoch, 0o600);
    },
    async replace(tree, chunks, signal) {
      // From here on the folder is not what the last holder on this node left.
      await files.remove(noteFile);
      await folders.removeTree(fresh);
      await files.needFolder(fresh, 0o700);
      const writer = stableRead.openTree(fresh);
      const places = new Map<string, [name: string, offset: number][]>();
      const names = [...tree.entries.keys()].sort();
      for (const name of names) {
        const { size, chunks: digests } = tree.entries.get(name) ?? { chunks: [] };
        // A state that lacks one folder is better than none.
        const parent = path.dirname(name);
        if (parent !== '.' && !tree.entries.has(parent)) await writer.folder(parent);
        if (size === undefined) await writer.folder(name);
        else if (size === 0) await writer.write(name, 0, NOTHING);
        for (const [index, digest] of digests.entries()) {
          const place: [string, number] = [name, index * chunkBytes(size ?? 0)];
          const others = places.get(digest);
          if (others === undefined) places.set(digest, [place]);
          else others.push(place);
        }
      }
      for await (const [digest, bytes] of chunks) {
        signal.throwIfAborted();
        for (const [name, offset] of places.get(digest) ?? []) await writer.write(name, offset, bytes);
      }
      // Last, since a folder may be read-only.
      for (const name of names.reverse()) {
        const { size, mode } = tree.entries.get(name) ?? {};
        if (mode !== undefined && mode !== (size === undefined ? 0o700 : 0o600))
          await writer.mode(name, mode);
      }
      signal.throwIfAborted();
      if ((await files.look(folder)) !== undefined) {
        await folders.removeTree(before);
        await folders.move(folder, before);
      }
      await folders.move(fresh, folder);
    },
  };
}

import * as path from 'node:path';
import { clock, files, folders } from '../../base/host.ts';
import { createTurns } from '../../cluster/engine/serial-queue.ts';
import { settled } from '../roles/deadline.ts';
import { type Chunks, draftFolder } from './draft-folder.ts';
import type { Folder } from './restore-deps.ts';
import type { Tree } from './tree.ts';

/** Longer than any lease: by then the role is here, or elsewhere. */
const DRAFT_MS = 90_000;

interface RoleFolderDeps {
  /** Absolute. */
  readonly folder: string;
  /** Where this node notes that it held the role: in memory, so that it forgets it when the machine starts again. */
  readonly noteFile: string;
}

export interface RoleFolder extends Folder {
  /** Put a state together beside the folder, so that `replace` has little left to do. */
  draft(tree: Tree, chunks: Chunks): Promise<void>;
}

/**
 * The folder of a role on this node. What it holds need not be on the disk: after a power cut it is made again from the
 * packs, which are.
 */
export function roleFolder({ folder, noteFile }: RoleFolderDeps): RoleFolder {
  const restoring = `${folder}.restoring`;
  const fresh = draftFolder(restoring);
  const before = `${folder}.before`;
  const turns = createTurns();
  let drafting = new AbortController();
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
    draft: (tree, chunks) =>
      turns.exclusive(async () => {
        const own = new AbortController();
        drafting = own;
        const drop = async () => drafting === own && fresh.remove();
        try {
          await fresh.fill(tree, chunks, own.signal);
          if ((await files.look(folder)) !== undefined) await folders.removeTree(before);
          clock.afterIfRunning(DRAFT_MS, () => void settled(turns.exclusive(drop)));
        } catch (error) {
          await drop();
          throw error;
        }
      }),
    async replace(tree, chunks, signal) {
      signal.addEventListener('abort', () => drafting.abort(), { once: true });
      await turns.exclusive(async () => {
        // From here on the folder is not what the last holder on this node left.
        await files.remove(noteFile);
        await fresh.fill(tree, chunks, signal);
        await fresh.finish();
        signal.throwIfAborted();
        if ((await files.look(folder)) !== undefined) {
          await folders.removeTree(before);
          await folders.move(folder, before);
        }
        await folders.move(restoring, folder);
      });
    },
  };
}

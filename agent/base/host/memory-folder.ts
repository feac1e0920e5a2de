/**
 * Thousands of small files on a tmpfs. The kernel answers at once, for a fifth of what a call by another thread costs.
 * Pauses leave the processor to those who write there.
 */
import { lstatSync, unlinkSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { setTimeout as pause } from 'node:timers/promises';
import { errnoOf, storageError } from './storage-error.ts';

interface Owned {
  readonly name: string;
  readonly kind: 'file' | 'folder' | 'other';
  readonly uid: number;
  readonly gid: number;
}

const AT_ONCE = 50;
const PAUSE_MS = 1;

/** Without following links; nothing when there is no such folder. @throws AgentError `file.unreadable` */
export async function list(folder: string): Promise<Owned[]> {
  const found: Owned[] = [];
  try {
    await inSlices(await readdir(folder), (name) => {
      const it = lstatSync(`${folder}/${name}`, { throwIfNoEntry: false });
      if (it === undefined) return;
      const kind = it.isFile() ? 'file' : it.isDirectory() ? 'folder' : 'other';
      found.push({ name, kind, uid: it.uid, gid: it.gid });
    });
  } catch (cause) {
    if (['ENOENT', 'ENOTDIR'].includes(errnoOf(cause))) return [];
    throw storageError('file.unreadable', `cannot list ${folder}`, cause);
  }
  return found;
}

/** A folder among them stays. @throws AgentError `file.unwritable` */
export function remove(folder: string, names: readonly string[]): Promise<void> {
  return inSlices(names, (name) => {
    try {
      unlinkSync(`${folder}/${name}`);
    } catch (cause) {
      if (['ENOENT', 'EISDIR'].includes(errnoOf(cause))) return;
      throw storageError('file.unwritable', `cannot remove ${name} from ${folder}`, cause);
    }
  });
}

async function inSlices(names: readonly string[], act: (name: string) => void): Promise<void> {
  for (const [at, name] of names.entries()) {
    if (at > 0 && at % AT_ONCE === 0) await pause(PAUSE_MS);
    act(name);
  }
}

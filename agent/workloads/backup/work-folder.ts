import * as path from 'node:path';
import * as z from 'zod';
import { isLeftover } from '../../base/host/temporary.ts';
import { files, folders } from '../../base/host.ts';
import type { Paths } from '../../base/paths.ts';

/** By which a command names its work folder to the agent. */
export const workName = z.string().regex(/^work\.\d+\.[0-9a-f]+\.tmp$/);

export function inBackupFolder({ state }: Pick<Paths, 'state'>, ...names: readonly string[]): string {
  return path.join(state, 'backup', ...names);
}

/** Unencrypted data stays on the disk that holds it anyway, and only while the command runs. */
export async function withWorkFolder<T>(
  paths: Pick<Paths, 'state'>,
  work: (folder: string) => Promise<T>,
): Promise<T> {
  await removeStaleWork(paths);
  const folder = files.temporaryBeside(inBackupFolder(paths, 'work'));
  await files.makeFolder(folder, 0o700);
  try {
    return await work(folder);
  } finally {
    await folders.removeTree(folder);
  }
}

/** Of commands that were killed. */
export async function removeStaleWork(paths: Pick<Paths, 'state'>): Promise<void> {
  for (const { name } of (await files.list(inBackupFolder(paths))) ?? []) {
    const folder = inBackupFolder(paths, name);
    if (isLeftover(folder)) await folders.removeTree(folder);
  }
}

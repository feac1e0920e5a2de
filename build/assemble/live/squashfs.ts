/**
 * The squashfs of a live medium: the system that is installed, as the bytes of its root file system, and the few
 * files that the live system has over it. The live system runs from the same bytes, mounted read-only, so nothing is
 * stored twice, and the installer verifies exactly what the build made.
 */
import * as path from 'node:path';
import { OperatorError } from '../../errors.ts';
import { files, run, thisMachine } from '../../host.ts';
import type { AssembleOptions } from '../options.ts';
import { writeLiveTar } from './live-tar.ts';

/** What mksquashfs adds to what it compresses: very little. On one processor its speed limits the build. */
export const SQUASHFS_OPTIONS = ['-comp', 'zstd', '-Xcompression-level', '3', '-b', '256K'] as const;
export const LIVE_PROGRAMS = ['mksquashfs', 'mkfs.vfat', 'mmd', 'mcopy'] as const;

/** Both media of one build carry the same squashfs: it is made once. @returns its path in the work folder */
export async function liveSquashfs(options: AssembleOptions): Promise<string> {
  const { ids, workFolder } = options;
  const file = path.join(workFolder, `live-${ids.disk}.squashfs`);
  if (await files.exists(file)) return file;
  const half = `${file}.part`;
  await pack(half, options);
  await files.moveIntoPlace(half, file);
  return file;
}

async function pack(file: string, options: AssembleOptions): Promise<void> {
  const time = String(options.epoch);
  const fixed = ['-all-root', '-root-mode', '0755', '-no-xattrs', '-mkfs-time', time, '-all-time', time];
  const quiet = ['-noappend', '-no-progress', '-quiet', '-exports'];
  // It would take a quarter of the machine's memory, page by page, to find duplicates among a handful of files.
  const lean = ['-mem', `${64 + 8 * thisMachine.availableParallelism()}M`, '-no-duplicates'];
  await run(['mksquashfs', '-', file, '-tar', ...quiet, ...lean, ...SQUASHFS_OPTIONS, ...fixed], {
    feed: (write) => writeLiveTar(write, options),
    signal: options.signal,
  });
  const { size } = (await files.statOrUndefined(file)) ?? { size: 0 };
  if (size === 0) {
    throw new OperatorError({ code: 'command.failed', exit: 'command', message: 'mksquashfs wrote no file' });
  }
}

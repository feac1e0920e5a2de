/** Warns of a secret in a git work tree. These commands run as root: they neither run git nor read its files. */
import * as path from 'node:path';
import { files, programs } from '../../base/host.ts';
import { printable } from '../../base/terminal/table.ts';
import type { Context } from './context.ts';

/** @param written the file; standard output unless given, which counts when it is redirected to a file */
export async function warnOfGit({ print }: Pick<Context, 'print'>, written?: string): Promise<void> {
  const link = written ?? `/proc/${process.pid}/fd/1`;
  const { code, stdout } = await programs.run(['readlink', '--canonicalize-existing', '--', link]);
  const file = stdout.replace(/\n$/, '');
  if (code !== 0 || (await files.look(file))?.kind !== 'file') return;
  for (let folder = path.dirname(file); folder !== '/'; folder = path.dirname(folder)) {
    if ((await files.look(path.join(folder, '.git'))) === undefined) continue;
    const warning = `${file} contains a secret and is in the git work tree ${folder}: move it, or add it to .gitignore`;
    return void print('stderr', `${printable(warning)}\n`);
  }
}

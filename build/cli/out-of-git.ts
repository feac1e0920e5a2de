/** Keeps a secret that was written out of git: by the .gitignore of `init` where there is one, else by a warning. */
import * as path from 'node:path';
import { files, pasteable, places, shellWord, thisMachine, tryRun, which } from '../host.ts';

/** The line of `init` in a .gitignore, by which we know that we may add to that file. */
export const IGNORE_HEADING = '# Secrets of the cluster: they travel in the seed, never in a repository.';

/** @param what the file, for the sentence: `the seed` @param note gets what was done, or has to be */
export async function keepOutOfGit(named: string, what: string, note: (line: string) => void): Promise<void> {
  const file = await places.realPlace(named);
  const { top, ours } = await surroundingsOf(file);
  let standing = top === undefined ? undefined : await askGit(top, file);
  if (standing === 'ignored') return;
  if (ours !== undefined && standing !== 'tracked' && !file.includes('\n')) {
    const pattern = patternFor(path.dirname(ours), file);
    const text = await files.readBytes(ours);
    const lines = text.toString('utf8').split(/\r?\n/);
    if (!lines.includes(pattern) && (standing === 'taken' || !lines.includes(path.basename(file)))) {
      const added = Buffer.from(`${text.at(-1) === 0x0a ? '' : '\n'}${pattern}\n`);
      await files.writeAtomic(ours, Buffer.concat([text, added]));
      note(`clusteros: added ${pattern} to ${ours}, so that git ignores ${what}`);
    }
    standing = top === undefined ? undefined : await askGit(top, file);
    if (standing === undefined) return;
  }
  if (top === undefined || standing === 'ignored') return;
  const ignore = path.join(path.dirname(file), '.gitignore');
  const fix = [
    `printf '\\n%s\\n' ${shellWord(patternFor(path.dirname(file), file))} >> ${pasteable([ignore])}`,
    ...(standing === 'tracked'
      ? [pasteable(['git', '-C', top, '--literal-pathspecs', 'rm', '--cached', '--', file])]
      : []),
  ];
  const risk = {
    taken: 'git does not ignore it',
    tracked: 'git tracks it',
    unknown: 'git may not ignore it',
  };
  note(
    `clusteros: ${what} ${file} is a secret, and ${risk[standing ?? 'unknown']}; run: ${fix.join(' && ')}`,
  );
}

/** For a folder of our own: git takes nothing of it, wherever it lies. */
export async function ignoreAllIn(folder: string): Promise<void> {
  const file = path.join(folder, '.gitignore');
  if (!(await files.exists(file)))
    await files.writeAtomic(file, '# Keys and disks: not for a repository.\n*\n');
}

/** The top of the work tree that holds a file, and the nearest .gitignore of `init` that belongs to this user. */
async function surroundingsOf(file: string): Promise<{ top?: string; ours?: string | undefined }> {
  let ours: string | undefined;
  for (let folder = path.dirname(file); ; folder = path.dirname(folder)) {
    const ignore = path.join(folder, '.gitignore');
    if (ours === undefined && (await isOurs(ignore))) ours = ignore;
    if (await files.exists(path.join(folder, '.git'))) return { top: folder, ours };
    if (folder === '/') return { ours };
  }
}

async function isOurs(ignore: string): Promise<boolean> {
  if ((await places.standingAt(ignore)).kind !== 'file') return false;
  if ((await files.statOrUndefined(ignore))?.uid !== process.getuid?.()) return false;
  return (await files.readText(ignore)).includes(IGNORE_HEADING);
}

/** gitignore(5): exactly this file. */
function patternFor(folder: string, file: string): string {
  return `/${path.relative(folder, file).replace(/[\\*?[]| $/g, '\\$&')}`;
}

/** @returns undefined when git is missing, or cannot tell */
async function askGit(top: string, file: string): Promise<'ignored' | 'tracked' | 'taken' | undefined> {
  const owner = await files.statOrUndefined(path.join(top, '.git'));
  if (owner === undefined || (await which('git')) === undefined) return undefined;
  // The configuration of a repository can run programs: below sudo, git runs as its owner.
  const drops = process.getuid?.() === 0 && owner.uid !== 0;
  if (drops && (await which('setpriv')) === undefined) return undefined;
  const asOwner = drops ? ['setpriv', `--reuid=${owner.uid}`, `--regid=${NO_GROUP}`, '--clear-groups'] : [];
  const { XDG_CONFIG_HOME } = thisMachine.environment();
  const env = drops ? { HOME: '/nonexistent' } : XDG_CONFIG_HOME === undefined ? {} : { XDG_CONFIG_HOME };
  const git = async (...words: string[]) => {
    const argv = [...asOwner, 'git', '-C', top, '-c', 'core.fsmonitor=false', ...words, '--', file];
    return (await tryRun(argv, { env })).exitCode;
  };
  const code = await git('check-ignore', '--quiet');
  if (code !== 1) return code === 0 ? 'ignored' : undefined;
  return (await git('--literal-pathspecs', 'ls-files', '--error-unmatch')) === 0 ? 'tracked' : 'taken';
}

const NO_GROUP = 65534;

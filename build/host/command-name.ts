/** How hints name this program: as it was started, if that can be pasted into the user's shell, else by its path. */
import * as fs from 'node:fs';
import * as path from 'node:path';
import { INSTALLED, ROOT } from '../../bin/installation.mjs';

const NAME = 'clusteros-build';
/** What sudo searches on Debian and Ubuntu: secure_path in sudoers(5). */
const SUDO_PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';
/** Folders that npm adds to PATH, or fills, for the time of one command. */
const OF_NPM = /\/node_modules\/\.bin(\/|$)/;

export interface Start {
  /** The real path of bin/clusteros-build.mjs. */
  readonly script: string;
  /** The clone, unless npm installed the program. */
  readonly clone: string | undefined;
  /** The real path of the Node that runs this. */
  readonly pinnedNode: string;
  readonly cwd: string;
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** The real path of a file; undefined if there is none. */
  readonly real: (file: string) => string | undefined;
}

/** The command line that starts this program, for the user and with sudo. Pure. */
export function commandLines(start: Start): { readonly own: string; readonly sudo: string } {
  const { script, environment, real } = start;
  const started = environment.CLUSTEROS_STARTED_AS ?? script;
  const node = environment.npm_node_execpath ?? environment.CLUSTEROS_STARTED_BY ?? start.pinnedNode;
  const find = (name: string, folders = '') =>
    folders
      .split(':')
      .filter((folder) => path.isAbsolute(folder) && !OF_NPM.test(folder))
      .map((folder) => real(path.join(folder, name)))
      .find((file) => file !== undefined);
  const file = quoted(started.includes('/_npx/') ? script : started);
  const wordsWith = (folders: string | undefined, byName: string | undefined) => {
    // The first line of the script looks for node in PATH.
    const found = find('node', folders);
    // Another Node may be too old. Whoever started the pinned one had one that could install it.
    const fits = found !== undefined && [found, start.pinnedNode].includes(real(node) ?? '');
    if (!fits) return `${quoted(node)} ${file}`;
    if (byName === NAME && find(NAME, folders) === script) return NAME;
    return byName === 'npx' && find('npx', folders) !== undefined ? `npx ${NAME}` : file;
  };
  const byName = nameOf(start, started);
  return { own: wordsWith(environment.PATH, byName), sudo: `sudo ${wordsWith(SUDO_PATH, byName)}` };
}

/** npx asks the registry for a package of this name unless the project around the current folder has the command. */
function nameOf({ script, clone, cwd, environment, real }: Start, started: string): string | undefined {
  const folders = (environment.PATH ?? '').split(':').map((folder) => path.join(folder, NAME));
  if (folders.includes(started) && !OF_NPM.test(started)) return NAME;
  const project = projectAround(cwd, real);
  if (project === undefined) return undefined;
  const byNpm = environment.npm_command !== undefined;
  const isInstalled = real(path.join(project, 'node_modules', '.bin', NAME)) === script;
  return project === clone || (byNpm && isInstalled) ? 'npx' : undefined;
}

/** Source: "prefix" in npm-folders(5). */
function projectAround(folder: string, real: Start['real']): string | undefined {
  if (['package.json', 'node_modules'].some((name) => real(path.join(folder, name)))) return folder;
  return folder === '/' ? undefined : projectAround(path.dirname(folder), real);
}

function quoted(word: string): string {
  return /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`;
}

function realOrNothing(file: string): string | undefined {
  try {
    return fs.realpathSync.native(file);
  } catch (error) {
    if (['ENOENT', 'ENOTDIR', 'EACCES', 'ELOOP'].includes((error as NodeJS.ErrnoException).code ?? ''))
      return undefined;
    throw error;
  }
}

const lines = commandLines({
  script: path.join(ROOT, 'bin', `${NAME}.mjs`),
  clone: INSTALLED ? undefined : ROOT,
  pinnedNode: process.execPath,
  // The current folder may have been removed.
  cwd: realOrNothing('/proc/self/cwd') ?? '/',
  environment: process.env,
  real: realOrNothing,
});

/** For the terminal only: a file that the program writes names it `clusteros-build`. */
export const COMMAND = lines.own;
/** The same as root. sudo has a PATH of its own, so `sudo` before {@link COMMAND} may find neither it nor Node. */
export const SUDO_COMMAND = lines.sudo;

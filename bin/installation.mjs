/** Where this program and its npm packages are: in a clone, or wherever npm has installed them. Nothing here writes. */
import * as fs from 'node:fs';
import * as path from 'node:path';
import { fileURLToPath } from 'node:url';
import { pinsIn } from './pins.mjs';
import { SetupError } from './setup-error.mjs';

export const ROOT = path.dirname(path.dirname(fileURLToPath(import.meta.url)));

/** npm leaves the lock file out of every package. */
export const INSTALLED = !fs.existsSync(path.join(ROOT, 'package-lock.json'));

export const PINS = pinsIn(manifestIn(ROOT).dependencies);

/** What Node needs to run our TypeScript, in every process and thread. */
export const NODE_FLAGS = [
  '--disable-warning=ExperimentalWarning',
  ...(INSTALLED ? ['--import', new URL('loader.mjs', import.meta.url).href] : []),
];

/** How to get undamaged npm packages. */
export const REINSTALL = INSTALLED
  ? 'uninstall clusteros, and install it again with npm, without --omit=optional'
  : `remove ${path.join(ROOT, 'node_modules')} and run the command again`;

/**
 * The folder of a locked package. npm may have put it above an installed package, or under its alias.
 *
 * @param {string} place as the lock file names it: `node_modules/yaml`
 */
export function packageFolder(place) {
  if (!INSTALLED) return path.join(ROOT, place);
  const name = PINS.find((pin) => pin.place === place)?.dependency ?? place.replace(/^node_modules\//, '');
  for (let above = ROOT; ; above = path.dirname(above)) {
    const folder = path.join(above, 'node_modules', name);
    if (fs.existsSync(path.join(folder, 'package.json'))) return folder;
    if (above === '/') return path.join(ROOT, 'node_modules', name);
  }
}

/**
 * Refuse an installation with other packages than the locked ones: it would build other images.
 *
 * @param {string} nodeVersion of the pinned Node
 * @throws {SetupError}
 */
export function checkInstallation(nodeVersion) {
  const node = `node-linux-${process.arch}`;
  const wanted = [...PINS, { dependency: node, place: `node_modules/${node}`, version: nodeVersion }];
  const faults = wanted.flatMap(({ dependency, place, version }) => {
    const folder = packageFolder(place);
    const found = fs.existsSync(path.join(folder, 'package.json')) ? manifestIn(folder).version : 'nothing';
    return found === version ? [] : [`${dependency}: expected ${version}, found ${found}`];
  });
  if (faults.length === 0) return;
  throw new SetupError(`the installation in ${ROOT} lacks pinned npm packages`, {
    evidence: faults.slice(0, 10).join('\n'),
    fix: `${REINSTALL} and without overrides for these packages`,
  });
}

/** @param {string} folder */
function manifestIn(folder) {
  return JSON.parse(fs.readFileSync(path.join(folder, 'package.json'), 'utf8'));
}

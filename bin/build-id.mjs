/** What tells two builds of one version apart. It needs no git, so a clone and its package have the same id. */
import { createHash } from 'node:crypto';
import * as fs from 'node:fs';
import * as path from 'node:path';
import { ROOT } from './installation.mjs';

/** The files that `npm pack` takes, by `files` of package.json. @returns {string[]} sorted, below the root */
export function packageFiles() {
  /** @type {{ files: string[] }} */
  const { files } = JSON.parse(fs.readFileSync(path.join(ROOT, 'package.json'), 'utf8'));
  const omitted = files.filter((entry) => entry.startsWith('!')).map((entry) => entry.slice(1));
  /** @type {(name: string) => string[]} */
  const below = (name) => {
    const status = fs.lstatSync(path.join(ROOT, name), { throwIfNoEntry: false });
    if (!status?.isDirectory()) return status?.isFile() ? [name] : [];
    return fs.readdirSync(path.join(ROOT, name)).flatMap((inner) => below(path.join(name, inner)));
  };
  const patterns = omitted.map(patternOf);
  return ['package.json', ...files.filter((entry) => !entry.startsWith('!'))]
    .flatMap(below)
    .filter((file) => !patterns.some((pattern) => pattern.test(`/${file}`)))
    .sort();
}

/** Twelve hexadecimal digits of a SHA-256 over those files. */
export function buildId() {
  const digest = createHash('sha256');
  for (const file of packageFiles()) {
    const content = fs.readFileSync(path.join(ROOT, file));
    digest.update(`${file}\0${content.length}\0`).update(content);
  }
  return digest.digest('hex').slice(0, 12);
}

/** path.matchesGlob compiles its pattern for every path. @param {string} glob begins with two stars and a slash */
function patternOf(glob) {
  const source = glob.replaceAll('.', '\\.').replace(/\*+/g, (stars) => (stars === '*' ? '[^/]*' : '.*'));
  return new RegExp(`^${source}$`);
}

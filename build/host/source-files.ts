/** Files that are part of this program's source, such as scripts and units. Read synchronously, as modules are. */
import * as fs from 'node:fs';
import * as path from 'node:path';
import { fileURLToPath } from 'node:url';

/** What editors and tools leave beside a file. */
const LITTER = /(~|\.sw[op]|\.orig|\.pyc|^\.DS_Store)$/;

export function text(file: URL): string {
  return fs.readFileSync(file, 'utf8');
}

/** A script for `sh -c`: without its `#!` line and the comment that follows it. */
export function script(file: URL): string {
  return text(file).replace(/^(#.*\n)+/, '');
}

/** The regular files below a folder, relative to it and sorted. A missing folder has none. */
export function namesBelow(folder: string): string[] {
  if (!fs.existsSync(folder)) return [];
  return fs
    .readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && !LITTER.test(entry.name))
    .map((entry) => path.relative(folder, path.join(entry.parentPath, entry.name)))
    .sort();
}

/** The files of {@link namesBelow} with their texts. */
export function textsBelow(folder: URL): { name: string; text: string }[] {
  const root = fileURLToPath(folder);
  return namesBelow(root).map((name) => ({ name, text: fs.readFileSync(path.join(root, name), 'utf8') }));
}

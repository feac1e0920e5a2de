/** A tree as the system that runs from it sees it: paths are absolute, and lead through links. */
import * as path from 'node:path';
import type { Tree, TreeNode } from '../tree/node.ts';
import { WindowReader } from '../window-reader.ts';

export interface ImageFiles {
  /** The path without links, whether or not something is there; undefined when the links form a loop. */
  readonly realPath: (name: string) => string | undefined;
  /** Like stat(2). */
  readonly stat: (name: string) => TreeNode | undefined;
  /** Like lstat(2). */
  readonly lstat: (name: string) => TreeNode | undefined;
  /** The names in a folder, sorted. */
  readonly list: (folder: string) => readonly string[];
  /** Undefined unless it is a regular file of at most {@link LARGEST} bytes. */
  readonly bytes: (name: string) => Promise<Buffer | undefined>;
  /** The same as text; empty without such a file. */
  readonly text: (name: string) => Promise<string>;
}

/** What is wrong with an image. */
export interface TreeFault {
  readonly cause: string;
  readonly fix: string;
}

/** As in Linux: path_resolution(7). */
const MOST_LINKS = 40;
const LARGEST = 64 * 2 ** 20;

export function imageFiles(tree: Tree): ImageFiles {
  const children = Map.groupBy(tree.keys(), (name) => name.slice(0, Math.max(0, name.lastIndexOf('/'))));
  const realPath = (name: string) => resolved(tree, name);
  const at = (real: string | undefined) => (real === undefined ? undefined : tree.get(real.slice(1)));
  const bytes = async (name: string) => {
    const node = at(realPath(name));
    if (node?.kind !== 'file' || node.size > LARGEST) return undefined;
    const { size, source } = node;
    if (source === undefined || source instanceof Uint8Array) return Buffer.from(source ?? []);
    // No read-ahead: the files are small and far apart.
    return await new WindowReader(source.handle, size).read(source.position, size);
  };
  return {
    realPath,
    stat: (name) => at(realPath(name)),
    lstat(name) {
      const folder = realPath(path.posix.dirname(name));
      return at(folder && path.posix.join(folder, path.posix.basename(name)));
    },
    list(folder) {
      const real = realPath(folder);
      const inside = real === undefined ? [] : (children.get(real.slice(1)) ?? []);
      return inside.map((name) => path.posix.basename(name)).sort();
    },
    bytes,
    text: async (name) => (await bytes(name))?.toString('utf8') ?? '',
  };
}

/** Why a file is missing, as the end of a sentence. */
export function whyMissing(image: ImageFiles, name: string): string {
  const found = image.stat(name);
  if (found?.kind === 'file') return found.size === 0 ? 'is empty' : 'is not executable';
  if (found !== undefined) return `is a ${found.kind}`;
  if (image.lstat(name)?.kind !== 'symlink') return 'is not in the image';
  const real = image.realPath(name);
  return real === undefined ? 'is a link in a loop' : `is a link to ${real}, which is not in the image`;
}

function resolved(tree: Tree, name: string): string | undefined {
  let done = '';
  const left = name.split('/').reverse();
  let links = 0;
  for (let part = left.pop(); part !== undefined; part = left.pop()) {
    if (part === '' || part === '.') continue;
    const next = part === '..' ? done.slice(0, Math.max(0, done.lastIndexOf('/'))) : `${done}/${part}`;
    const target = tree.get(next.slice(1))?.target;
    if (target === undefined) done = next;
    else if (++links > MOST_LINKS) return undefined;
    else {
      if (target.startsWith('/')) done = '';
      left.push(...target.split('/').reverse());
    }
  }
  return done || '/';
}

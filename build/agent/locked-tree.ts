import * as path from 'node:path';
import { INSTALLED, PINS, packageFolder, ROOT } from '../../bin/installation.mjs';
import { files, places, thisMachine } from '../host.ts';

/** Options for esbuild. */
export interface LockedTree {
  readonly absWorkingDir: string;
  readonly preserveSymlinks: boolean;
}

/**
 * Give `bundle` our sources, with the npm packages where the lock file puts them. esbuild writes paths into its output,
 * and npm lays out each installation differently, so an installed package gets a temporary tree of links.
 */
export async function withLockedTree<T>(bundle: (tree: LockedTree) => Promise<T>): Promise<T> {
  if (!INSTALLED) return await bundle({ absWorkingDir: ROOT, preserveSymlinks: true });
  const tree = await files.makeWorkFolder(thisMachine.tmpdir(), 'clusteros-sources');
  try {
    await linkContent(ROOT, tree);
    for (const { place } of PINS) await linkContent(packageFolder(place), path.join(tree, place));
    return await bundle({ absWorkingDir: tree, preserveSymlinks: true });
  } finally {
    await files.remove(tree);
  }
}

async function linkContent(from: string, to: string): Promise<void> {
  await files.makeFolder(to);
  const names = (await files.listFolder(from)).filter((name) => name !== 'node_modules');
  await Promise.all(names.map((name) => places.makeLink(path.join(from, name), path.join(to, name))));
}

import { file, folder, symlink } from '../../testing/images.ts';
import type { Tree } from '../../tree/node.ts';
import { parentsOf } from '../../tree/parents.ts';

/** Path to text; `-> TARGET` is a link, and null leaves the path out. What lies in a folder of programs is executable. */
export type Listing = Readonly<Record<string, string | null>>;

export function treeOf(listing: Listing): Tree {
  const tree: Tree = new Map([['', folder()]]);
  for (const [absolute, text] of Object.entries(listing)) {
    if (text === null) continue;
    const name = absolute.slice(1);
    for (const parent of parentsOf(name)) tree.set(parent, folder());
    const mode = /bin\//.test(name) ? 0o755 : 0o644;
    tree.set(name, text.startsWith('-> ') ? symlink(text.slice(3)) : file(text, { mode }));
  }
  return tree;
}

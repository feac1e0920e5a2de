import * as path from 'node:path';
import { isLeftover, ownOwner } from '../cache/owner.ts';
import { OperatorError } from '../errors.ts';
import { files, run, tryRun } from '../host.ts';

/** What a root file system takes while it is made: the usual one, and one with all of Ubuntu's firmware. */
const TREE_BYTES = { usual: 3 * 2 ** 30, large: 6 * 2 ** 30 } as const;
/** apt looks before it fetches. */
const NO_ROOM = /don't have enough free space/;
/** What hooks/ needs beside itself. */
const RECIPE = ['hooks', 'initramfs', 'grub'] as const;

interface WorkPlace {
  readonly work: string;
  /** Size of the tmpfs to mount on it, or undefined to use the disk. */
  readonly tmpfsBytes: number | undefined;
  /** The folder that holds hooks/ and what they copy. */
  readonly recipe: string;
}

/**
 * Give `use` a folder for the half-made root, and remove it afterwards. For root: memory when there is plenty,
 * else the disk (dpkg syncs what it writes; on a tmpfs that costs nothing). When the tree outgrows the memory,
 * `use` is called once more, with the disk. For an ordinary user: a place that
 * the subordinate user ids of subuid(5) can reach, which a home folder often is not, with the recipe copied there.
 *
 * @param beside a folder on the disk; root's work folder lies next to it
 */
export async function withWorkFolder<T>(beside: string, use: (place: WorkPlace) => Promise<T>): Promise<T> {
  const uid = process.getuid?.() ?? 0;
  const parent = uid === 0 ? path.dirname(beside) : path.join('/var/tmp', `clusteros-${uid}`);
  await files.makeFolder(parent, 0o755);
  if (uid !== 0) await removeOrphans(parent);
  const work = await files.makeWorkFolder(parent, `${await ownOwner()}.root`);
  try {
    if (uid !== 0) return await use(await placeOfUser(work));
    const tmpfsBytes = tmpfsBytesFor(memoryAvailable(await files.readText('/proc/meminfo')));
    return await inMemoryOrOnDisk({ work, tmpfsBytes, recipe: import.meta.dirname }, use);
  } finally {
    await removeTree(work, uid);
    if (uid !== 0) await files.removeIfEmpty(parent);
  }
}

/** At most half of the available memory, in whole MiB; undefined when that is too little. */
export function tmpfsBytesFor(available: number): number | undefined {
  const half = Math.floor(available / 2 ** 21) * 2 ** 20;
  return half < TREE_BYTES.usual ? undefined : Math.min(half, TREE_BYTES.large);
}

/** How large a tree gets is known only when it is made: a definition may name any package. */
export async function inMemoryOrOnDisk<T>(
  place: WorkPlace,
  use: (place: WorkPlace) => Promise<T>,
): Promise<T> {
  try {
    return await use(place);
  } catch (error) {
    const isFull =
      error instanceof OperatorError && (error.code === 'disk.full' || NO_ROOM.test(error.evidence ?? ''));
    if (!isFull || place.tmpfsBytes === undefined) throw error;
    return await use({ ...place, tmpfsBytes: undefined });
  }
}

async function placeOfUser(work: string): Promise<WorkPlace> {
  // Whatever our umask.
  for (const folder of [path.dirname(work), work]) await files.setMode(folder, 0o755);
  const recipe = path.join(work, 'recipe');
  for (const folder of RECIPE)
    await files.copyTree(path.join(import.meta.dirname, folder), path.join(recipe, folder));
  await run(['chmod', '-R', 'u=rwX,go=rX', recipe]);
  return { work, tmpfsBytes: undefined, recipe };
}

/** What killed builds of this user left, owned by subordinate ids. */
async function removeOrphans(parent: string): Promise<void> {
  for (const name of await files.listFolder(parent)) {
    if (await isLeftover(name)) await removeTree(path.join(parent, name), process.getuid?.() ?? 0);
  }
}

/** Root of a user namespace removes files of subordinate ids; we remove the rest. */
async function removeTree(folder: string, uid: number): Promise<void> {
  if (uid !== 0)
    await tryRun(['mmdebstrap', '--unshare-helper', 'find', folder, '-mindepth', '1', '-delete']);
  await files.remove(folder);
}

/** MemAvailable of /proc/meminfo in bytes (proc_meminfo(5)). */
export function memoryAvailable(meminfo: string): number {
  return Number(/^MemAvailable:\s+(\d+) kB$/m.exec(meminfo)?.[1] ?? 0) * 1024;
}

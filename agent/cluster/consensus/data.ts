import * as path from 'node:path';
import { clock, files, folders } from '../../base/host.ts';
import type { Log } from '../../base/log.ts';

/** Number of redundant copies to keep: the cluster that this node is in has all their data. */
const KEPT = 3;
const COPIED = '-copied';

/** Where etcd keeps its data on this node; the name is also in its unit. */
export function dataFolder(state: string): string {
  return path.join(state, 'etcd');
}

/** etcd has written a log here: a crash before that leaves nothing that could be lost. */
export async function holdsData(state: string): Promise<boolean> {
  const logs = await files.list(path.join(dataFolder(state), 'member', 'wal'));
  return logs?.some(({ name }) => name.endsWith('.wal')) ?? false;
}

/**
 * Move the data aside under another name. What may be the only copy, of a cluster that was left or recovered, stays
 * until an operator removes it. etcd must not run. Repeating it without data does nothing.
 *
 * @param copied the cluster that this node goes on in has all of it: of such copies only the newest three stay, and
 *   this log tells which one is removed
 * @returns the new name; undefined when there was none
 */
export async function setAside(state: string, copied?: Pick<Log, 'warning'>): Promise<string | undefined> {
  const folder = dataFolder(state);
  if (!(await files.list(folder))?.length) return undefined;
  const name = await freeName(state);
  const to = copied === undefined ? name : `${name}${COPIED}`;
  await folders.moveDurable(folder, to);
  if (copied !== undefined) await forgetOldest(state, copied);
  return to;
}

/** An unused name, in the order of time; without a clock the number says it. */
export async function freeName(state: string): Promise<string> {
  const stamp = clock.wallClock().toISOString().slice(0, 19).replaceAll(/[-:]/g, '');
  const taken = await asides(state);
  const last = Math.max(0, ...taken.map((name) => Number(/^etcd\.aside-(\d+)-/.exec(name)?.[1] ?? 0)));
  return path.join(state, `etcd.aside-${String(last + 1).padStart(4, '0')}-${stamp}`);
}

async function forgetOldest(state: string, log: Pick<Log, 'warning'>): Promise<void> {
  for (const name of (await asides(state)).filter((one) => one.endsWith(COPIED)).slice(0, -KEPT)) {
    const folder = path.join(state, name);
    log.warning('removing an old copy of etcd data that the cluster also has', { folder });
    await folders.removeTree(folder);
  }
}

/** All data that was set aside. */
export async function asidesIn(state: string): Promise<{ folder: string; isCopied: boolean }[]> {
  return (await asides(state)).map((name) => ({
    folder: path.join(state, name),
    isCopied: name.endsWith(COPIED),
  }));
}

async function asides(state: string): Promise<string[]> {
  const found = (await files.list(state)) ?? [];
  return found.filter(({ name }) => name.startsWith('etcd.aside-')).map(({ name }) => name);
}

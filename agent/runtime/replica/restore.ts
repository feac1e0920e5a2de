import { isExpected } from '../../base/errors.ts';
import type { Restored } from '../contract/workload.ts';
import { fetchState } from './fetch-state.ts';
import { isRecovered } from './position.ts';
import { type CommitRecord, joinCopies, readRecord, type SeenRecord, writeRecord } from './record.ts';
import type { RestoreDeps } from './restore-deps.ts';
import type { Generation, Store } from './store.ts';
import { emptyTree, type Tree } from './tree.ts';

export interface Begin {
  readonly restored: Restored;
  /** What the store has of it. */
  readonly tree: Tree;
  readonly seen: SeenRecord & { readonly record: CommitRecord };
}

/**
 * Before the units of a new holder start: the folder holds what was committed last, and etcd says that we have it.
 *
 * The folder of this node is kept when it is at least as new: the record names our own last hold, so nobody else has
 * started units since (each holder writes its epoch there before it starts any), and the machine has run ever since, so
 * that all that our units wrote is there, also what no disk has yet. After a reboot that is not so.
 *
 * @throws AgentError `replica.unreachable` when no node that answers has the state, `replica.lost`
 */
export async function restore(deps: RestoreDeps): Promise<Begin> {
  const { role, me, epoch, client, store, folder, signal } = deps;
  const { record, mod } = await readRecord(client, role);
  const claim = async (next: CommitRecord, seen: string): Promise<Begin['seen']> => {
    await folder.hold(epoch);
    const written = await writeRecord(client, role, next, seen);
    if (written !== undefined) return { record: next, mod: written };
    // Only we can write by now: it was ours, and its answer was lost.
    return claim(next, (await readRecord(client, role)).mod);
  };
  if (record === undefined || record.at === '') {
    const seen = await claim(nothing(epoch, record), mod);
    return { restored: { kind: 'first', facts: {} }, tree: emptyTree(), seen };
  }
  // For a record from an old snapshot, the later holders of the role are unknown.
  const isOurs = !isRecovered(record.epoch, epoch) && (await folder.lastHeld()) === record.epoch;
  const keeps = deps.isInUse === true || (isOurs && !record.older);
  const found: Awaited<ReturnType<typeof fetchState>> = keeps
    ? { ...record, tree: await treeOfKept(store, record) }
    : await fetchState(deps, record);
  signal.throwIfAborted();
  const { tree } = found;
  if (!keeps) await folder.replace(tree, store.chunks(found.at, tree), signal);
  signal.throwIfAborted();
  const { at, digest, takenAt, generation, facts, clean, reason } = found;
  const copies = store.has(found.at) ? joinCopies(record.copies, [me]) : record.copies;
  const seen = await claim({ at, digest, takenAt, generation, facts, epoch, clean: false, copies }, mod);
  deps.log.info("restored a role's state", { role, generation, takenAt, kept: keeps });
  return {
    restored: { kind: clean || deps.isInUse ? 'clean' : 'crash', takenAt, generation, facts, reason },
    tree,
    seen,
  };
}

function nothing(epoch: string, before: CommitRecord | undefined): CommitRecord {
  const none = { generation: 0, digest: '0'.repeat(64), takenAt: new Date(0).toISOString(), clean: false };
  return { ...none, facts: {}, at: '', copies: [], ...before, epoch };
}

/** A folder that is kept does not need a complete store: everything is sent again. */
async function treeOfKept(store: Store, { at }: Generation): Promise<Tree> {
  if (!store.has(at)) return emptyTree();
  try {
    return await store.tree(at);
  } catch (error) {
    if (!isExpected(error, 'replica.damaged')) throw error;
    return emptyTree();
  }
}

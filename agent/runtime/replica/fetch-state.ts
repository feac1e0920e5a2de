import { AgentError, isExpected } from '../../base/errors.ts';
import { textOf } from '../roles/deadline.ts';
import { comparePositions, isRecovered, NOTHING, type Position } from './position.ts';
import type { CommitRecord } from './record.ts';
import type { RestoreDeps } from './restore-deps.ts';
import type { Link } from './sender.ts';
import type { Generation, Store } from './store.ts';
import type { Tree } from './tree.ts';

interface Found extends Generation {
  readonly tree: Tree;
  /** Why it is not what was committed last. */
  readonly reason?: string | undefined;
}

/**
 * Get the committed generation into the store of this node, complete and verified by its digests: it is there, or
 * another node sends it.
 *
 * Only when every node that should have it answers, and none has it undamaged, an older one is taken: the newest
 * there is. As long as one is silent, nobody begins with less than it has, unless an operator said so (`older`).
 *
 * @throws AgentError `replica.unreachable` with the nodes to start
 */
export async function fetchState(deps: RestoreDeps, record: CommitRecord): Promise<Found> {
  const { role, me, store, connect, nameOf, signal } = deps;
  const { older = false } = record;
  // The record came back with an old snapshot: others may have more than it says.
  const isOld = isRecovered(record.epoch, deps.epoch);
  const reasons = new Map<string, string>();
  if (!older && !isOld) {
    const tree = await soundTree(store, record, (why) => reasons.set(me, why));
    if (tree !== undefined) return { ...record, tree };
  }
  const silent: string[] = [];
  const links = new Map<string, Link>();
  try {
    for (const id of new Set([...record.copies, ...deps.others()])) {
      if (id === me) continue;
      signal.throwIfAborted();
      try {
        const link = await connect(id);
        links.set(id, link);
        if (older || isOld) continue;
        await copyFrom(link, deps, record.at, reasons.has(me));
        const tree = await soundTree(store, record, (why) => reasons.set(id, why));
        if (tree !== undefined) return { ...record, tree };
      } catch (error) {
        reasons.set(id, textOf(error));
        if (!links.has(id) || !isExpected(error, 'replica.')) silent.push(id);
      }
    }
    const missing = silent.filter((id) => record.copies.includes(id));
    const evidence = [...reasons].map(([id, why]) => `${nameOf(id)}: ${why}`).join('\n');
    if (missing.length === 0 || older) {
      const found = await newestOf(deps, links, isOld ? undefined : record);
      if (found !== undefined) {
        const reason = isOld ? RECOVERED : older ? BY_ORDER : evidence;
        deps.log.warning("a role's state may be older than the last commit", {
          ...{ role, generation: found.generation, committed: record.generation, reason },
        });
        return { ...found, reason };
      }
    }
    const named = (missing.length === 0 ? record.copies : missing).map(nameOf).join(', ');
    throw new AgentError({
      code: 'replica.unreachable',
      exit: 'notDone',
      message: `no reachable node has the state of ${role} (generation ${record.generation}); it is on ${named}`,
      evidence,
      fix: `start one of ${named}; or, to discard the changes that only they have, run node-agent role restore ${role} --older`,
    });
  } finally {
    for (const link of links.values()) link.close();
  }
}

/** @param whole fetch everything, since the local data cannot be trusted */
async function copyFrom(link: Link, deps: RestoreDeps, at: Position, whole: boolean): Promise<void> {
  const { store, epoch, signal } = deps;
  let from = whole ? NOTHING : ((await link.recent()).find(store.has) ?? NOTHING);
  for (;;) {
    signal.throwIfAborted();
    const packs = await link.next(from, at);
    if (packs === undefined) return;
    const head = await store.put(epoch, packs.after, packs.packs);
    if (head !== packs.last) return;
    from = head;
  }
}

/**
 * What a generation holds, if the store has it undamaged.
 *
 * @param wanted its digest is etcd's, so that no node can pass off a state of its own
 */
async function soundTree(
  store: Store,
  { at, digest }: Pick<Generation, 'at' | 'digest'>,
  tell: (why: string) => void,
): Promise<Tree | undefined> {
  const kept = store.generations().find((generation) => generation.at === at);
  if (kept?.digest !== digest) {
    tell(kept === undefined ? 'it does not have this generation' : 'its copy was never committed');
    return undefined;
  }
  try {
    return await store.tree(at);
  } catch (error) {
    if (!isExpected(error, 'replica.damaged')) throw error;
    tell(`${textOf(error)}: ${(error as AgentError).evidence}`);
    return undefined;
  }
}

const BY_ORDER = 'an operator chose the newest reachable state';
const RECOVERED = 'the cluster was recovered, and this is the newest reachable state';

/** @param record none is newer than what was committed: who has such a one did not get it acknowledged */
async function newestOf(
  deps: RestoreDeps,
  links: ReadonlyMap<string, Link>,
  record: CommitRecord | undefined,
): Promise<Found | undefined> {
  const { store } = deps;
  const offers: { generation: Generation; link?: Link }[] = store
    .generations()
    .map((generation) => ({ generation }));
  for (const link of links.values()) {
    const generations = await link.generations().catch(() => []);
    offers.push(...generations.map((generation) => ({ generation, link })));
  }
  const older = offers.filter(
    ({ generation: { at, digest } }) =>
      record === undefined ||
      (at === record.at ? digest === record.digest : comparePositions(at, record.at) < 0),
  );
  older.sort((a, b) => comparePositions(b.generation.at, a.generation.at));
  for (const { generation, link } of older) {
    if (link !== undefined && !store.has(generation.at)) await copyFrom(link, deps, generation.at, true);
    const tree = await soundTree(store, generation, () => {});
    if (tree !== undefined) return { ...generation, tree };
  }
  return undefined;
}

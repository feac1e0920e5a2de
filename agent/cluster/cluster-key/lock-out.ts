/** Closing a cluster replaces its key, so that neither seeds nor evicted disks hold it. Every voter's agent sees that through. */
import { expected } from '../../base/errors.ts';
import { clock } from '../../base/host.ts';
import type { Log } from '../../base/log.ts';
import type { Card } from '../../base/records/card.ts';
import { KEYS } from '../../base/records/keys.ts';
import { hasCoreSecret } from '../../node/identity/core-secret.ts';
import type { ClusterKey } from '../../node/identity/key-uses.ts';
import { fingerprint } from '../../node/identity/keys.ts';
import { retire } from '../../node/identity/retired-keys.ts';
import type { Controller, View } from '../engine/controller.ts';
import type { Op } from '../etcd/types.ts';
import { readRegistry } from '../registry/read.ts';
import type { Registry } from '../registry/registry.ts';
import { keepersIn, recipientsOf, withoutCoreSupport } from './recipients.ts';
import { beginRotation, type RotationEtcd, readRecipients, readRotation } from './rotation-records.ts';

interface LockOutDeps {
  readonly etcd: RotationEtcd;
  readonly log: Pick<Log, 'warning'>;
  readonly wallClock: () => Date;
  readonly randomBytes: (bytes: number) => Buffer;
}

/** So many of the oldest keys, which sticks have, and of the newest. */
const KEPT_SEEDS = 16;
const RECENT_MS = 3_600_000;
const AGAIN_MS = 1_000;

/** For a transaction: closes the cluster, and asks for another key than this one. Pure. */
export function closing(
  before: Registry['admission'],
  { current, previous = [] }: ClusterKey,
  now: Date,
): Op[] {
  const held = retire(previous, current, now)
    .reverse()
    .map((it) => ({ fingerprint: it.fingerprint, channel: it.channel.toString('base64') }));
  const all = [...new Map([...(before?.seeds ?? []), ...held].map((it) => [it.fingerprint, it])).values()];
  const seeds = all.filter((_, at) => at < KEPT_SEEDS || at >= all.length - KEPT_SEEDS);
  return [
    { kind: 'put', key: KEYS.admission, value: JSON.stringify({ closed: true, seeds }) },
    { kind: 'put', key: KEYS.lockOut, value: fingerprint(current) },
    { kind: 'delete', key: KEYS.waiting(''), prefix: true },
  ];
}

export function lockOutController(deps: LockOutDeps): Controller {
  return {
    name: 'lock-out',
    inputs: ['consensus', 'registry'],
    outputs: [],
    async reconcile(view) {
      const { quorum, place } = view.get('consensus') ?? {};
      if (!quorum || place !== 'voter' || !view.get('registry')?.locksOut) return {};
      await lockOutStep(deps, view).catch((error) => expected(error, 'etcd.', 'rotation.'));
      return { againMs: AGAIN_MS };
    },
  };
}

/** Begins a rotation, or ends the lock-out after one that no evicted node was part of. Safe to repeat. @throws EtcdError */
export async function lockOutStep(deps: LockOutDeps, view: Pick<View, 'get'>): Promise<void> {
  const { etcd } = deps;
  const [due] = (await etcd.range(KEYS.lockOut)).kvs;
  const last = (await readRotation(etcd))?.rotation;
  const held = view.get('clusterKey');
  if (due === undefined || held === undefined || (last !== undefined && last.phase !== 'done')) return;
  const { nodes, evicted } = await readRegistry(etcd);
  const holders = last === undefined ? new Set<string>() : await readRecipients(etcd, last.id);
  // Another voter has begun the next rotation, and removed these copies.
  if ((await readRotation(etcd))?.rotation.id !== last?.id) return;
  const isReplaced = last?.newFingerprint === fingerprint(held.current) && last.newFingerprint !== due.value;
  if (!isReplaced || evicted.some((id) => holders.has(id))) {
    const { kvs } = await etcd.range(KEYS.node(''), { prefix: true, keysOnly: true });
    const early = new Set(
      kvs.filter((it) => BigInt(it.createRevision) < BigInt(due.createRevision)).map(({ key }) => key),
    );
    const members = nodes.filter(({ id }) => early.has(KEYS.node(id)) || holders.has(id));
    const recipients = recipientsOf(members, evicted, view.get('facts')?.settings.settings?.mesh.range ?? '');
    const hasCore = hasCoreSecret(held.current) || withoutCoreSupport(members, evicted).length === 0;
    await beginRotation(etcd, recipients, held.current, deps.randomBytes, deps.wallClock(), {
      reached: held.reached?.number,
      core: hasCore ? keepersIn(view.get('consensus')) : undefined,
    });
    return;
  }
  // Whoever joined with the old key meanwhile lacks the new one, but would stay in the mesh.
  const compare = [{ key: KEYS.lockOut, target: 'mod', value: due.modRevision }] as const;
  const cards = recentCards(view);
  for (const id of new Set([...nodes, ...cards].map((it) => it.id))) {
    if (holders.has(id) || evicted.includes(id)) continue;
    const { name, meshKey } = cards.find((card) => card.id === id) ?? {};
    const value = JSON.stringify({ at: deps.wallClock().toISOString(), name, meshKey });
    const { succeeded } = await etcd.txn({
      compare,
      success: [{ kind: 'put', key: KEYS.evicted(id), value }],
    });
    if (succeeded)
      deps.log.warning('evicted a node that was no member when the cluster closed', { node: id, name });
  }
  await etcd.txn({ compare, success: [{ kind: 'delete', key: KEYS.lockOut }] });
}

/** Not those of nodes that left or have long been off: cards stay. */
function recentCards(view: Pick<View, 'get'>): Card[] {
  const left = view.get('gossip')?.members.flatMap(({ id, status }) => (status === 'left' ? [id] : [])) ?? [];
  return (view.get('cards') ?? []).flatMap(({ card, provenMs = Number.NEGATIVE_INFINITY }) =>
    clock.monotonicMs() - provenMs < RECENT_MS && !left.includes(card.id) ? [card] : [],
  );
}

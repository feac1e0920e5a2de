import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DEFAULT_SETTINGS } from '../../base/config/settings.ts';
import { KEYS } from '../../base/records/keys.ts';
import type { Registry } from '../../cluster/registry/registry.ts';
import { createMemoryEtcd } from '../../testing/memory-etcd.ts';
import { afterStep, type HomeRecord, isOwnStep, stepOf } from './move.ts';
import { moveHome } from './operations.ts';
import { nodesIn, planHome } from './plan.ts';
import { homeUnits } from './units.ts';

const [A, B, C] = ['a'.repeat(43), 'b'.repeat(43), 'c'.repeat(43)];
const REGISTRY = {
  nodes: [{ id: A }, { id: B }, { id: C }],
  names: { n1: A, n2: B, n3: C },
  addresses: { '10.42.0.1': A, '10.42.0.2': B, '10.42.0.3': C },
} as unknown as Registry;
const MOVING: HomeRecord = { move: { from: A, to: B, step: 'finish' } };

async function order(record: unknown, id: string, { copy = true, status = 'alive', setting = 'n1' } = {}) {
  const etcd = createMemoryEtcd();
  const read = async () => (await etcd.range(KEYS.kept('home'))).kvs[0];
  await etcd.put(KEYS.kept('home'), JSON.stringify(record));
  const { value, modRevision: revision } = await read();
  const world = {
    registry: { ...REGISTRY, kept: { home: { value, revision } } },
    facts: { settings: { settings: { workloads: { home: { server: setting } } } } },
  };
  const members = () => [{ id, name: 'target', status }];
  await moveHome.handle({ etcd, members, get: (name) => world[name] }, { node: id, copy });
  return JSON.parse((await read()).value) as HomeRecord;
}

function exportOf(record: HomeRecord, me: string): string {
  const nodes = nodesIn(REGISTRY);
  const plan = planHome({ ...DEFAULT_SETTINGS.workloads.home, server: 'n1' }, me, nodes, record);
  assert.ok(plan.act === 'serve' || plan.act === 'mount');
  const units = homeUnits(plan, {
    me,
    address: '',
    settings: DEFAULT_SETTINGS,
    record,
    revision: '7',
    nodes,
  });
  return units.find(({ name }) => name === 'node-home-store')?.environment?.HOME_ACCESS ?? '-';
}

test('during a move one node acts at a time, and never do two accept writes', async () => {
  const seen: string[] = [];
  for (let it: HomeRecord | undefined = await order({}, B); it; it = afterStep(it, '7', '7 done\n')) {
    const record = it;
    seen.push([A, B, C].map((me) => `${exportOf(record, me)} ${stepOf(record, me) ?? ''}`.trim()).join(', '));
  }
  assert.deepEqual(seen, [
    'rw offer, -, -',
    'rw, - copy, -',
    'rw freeze, -, -',
    'ro, - finish, -',
    'ro, rw, -',
  ]);
});

test('the result of another step, or half of one, does not advance a move', () => {
  for (const result of ['', '6 done\n', '7 done']) assert.equal(afterStep(MOVING, '7', result), undefined);
});

test('a move that fails or is cancelled leaves the old server', async () => {
  assert.deepEqual(afterStep(MOVING, '7', '7 failed no\nroom\n'), { failure: 'no\nroom' });
  assert.deepEqual(await order(MOVING, A), {});
});

test('a repeated order continues the move, and one without a copy switches at once', async () => {
  assert.deepEqual(await order(MOVING, B), MOVING);
  assert.deepEqual(await order(MOVING, C, { copy: false }), { server: C, former: A });
});

test('a move that cannot work is refused', async () => {
  await assert.rejects(order({}, B, { setting: '' }), /no node serves/);
  await assert.rejects(order({}, B, { status: 'failed' }), /target is failed/);
  await assert.rejects(order({ server: 'd'.repeat(43) }, B), /not in the cluster/);
  await assert.rejects(order(MOVING, C), /another move/);
  await assert.rejects(order({ move: 1 }, C), /newer agent/);
});

test('a worker may record the end of its own step of a move, and nothing else', () => {
  const before = { chosen: A, ...MOVING };
  const [done, failed] = ['done', 'failed disk full'].map((result) =>
    JSON.parse(JSON.stringify(afterStep(before, '7', `7 ${result}\n`))),
  );
  assert.deepEqual(
    [done, failed].map((after) => isOwnStep(before, B, after)),
    [true, true],
  );
  assert.equal(isOwnStep(before, C, done), false);
  assert.equal(isOwnStep(before, B, { ...done, server: C }), false);
  assert.equal(isOwnStep({ chosen: A }, B, { chosen: B }), false);
});

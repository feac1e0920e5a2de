import assert from 'node:assert/strict';
import { test } from 'node:test';
import { randomFrom } from '../../testing/random.ts';
import { allowOlder } from './allow-older.ts';
import { recordKey } from './record.ts';
import { createMachines, type Machine } from './testing/machines.ts';

/** Three machines in a calm network; the first one holds the role and has written what is given. */
async function station(files: Readonly<Record<string, string>>) {
  const machines = createMachines(3, randomFrom(1));
  const [a, b, c] = machines.all as readonly [Machine, Machine, Machine];
  for (const machine of machines.all) {
    machine.path.calm = true;
    await machine.boot();
  }
  const run = (ms: number) => machines.time.run(machines.time.nowMs() + ms, () => {});
  const begin = async (machine: Machine) => {
    const holding = machine.hold(machines.give(machine)).then(
      ({ restored }) => ({ restored, failure: undefined }),
      (failure: Error & { fix?: string }) => ({ restored: undefined, failure }),
    );
    await run(60_000);
    return holding;
  };
  const first = await begin(a);
  for (const [name, text] of Object.entries(files)) a.folder.write(name, text);
  await run(5_000);
  return { machines, a, b, c, run, begin, first };
}

test('the first holder keeps its files, and the next one gets the committed state', async () => {
  const { a, b, c, begin, first, run } = await station({ counter: '7' });
  assert.deepEqual(first.restored, { kind: 'first', facts: {} });
  a.crash(true);
  const { restored } = await begin(b);
  assert.deepEqual([restored?.kind, restored?.facts], ['crash', { counter: '7' }]);
  assert.equal(b.folder.files.get('counter'), '7');

  b.folder.write('counter', '8');
  void b.holder?.finish(true, 3_000);
  await run(3_000);
  const next = await begin(c);
  assert.deepEqual(
    [next.restored?.kind, next.restored?.facts, c.folder.files.get('counter')],
    ['clean', { counter: '8' }, '8'],
  );
  c.crash(false);
  assert.equal((await begin(b)).restored?.kind, 'crash', 'units have run since the order');
});

test('a returning holder keeps its uncommitted changes, but not after a power cut', async () => {
  const { a, b, begin } = await station({ counter: '7' });
  for (const [withPower, expected] of [
    [false, '8'],
    [true, '8'],
  ] as const) {
    a.path.cut = true;
    a.folder.write('counter', withPower ? '9' : '8');
    a.crash(withPower);
    a.path.cut = false;
    await a.boot();
    assert.equal((await begin(a)).restored?.kind, 'crash');
    assert.equal(a.folder.files.get('counter'), expected);
  }
  a.crash(false);
  await begin(b);
  await a.boot();
  b.crash(false);
  a.folder.write('counter', 'from before b');
  await begin(a);
  assert.equal(a.folder.files.get('counter'), '8', 'another one had the role since');
});

test('no holder starts with less while a silent node has more, and the error names that node', async () => {
  const { a, b, c, begin, machines, run } = await station({ counter: '7' });
  // Only the first one has what comes now.
  for (const machine of [b, c]) machine.crash(false);
  a.folder.write('counter', '8');
  await run(30_000);
  assert.deepEqual(JSON.parse(machines.record()?.value ?? '').copies, [a.id]);
  a.crash(true);
  for (const machine of [b, c]) await machine.boot();
  const { failure } = await begin(b);
  assert.match(failure?.message ?? '', new RegExp(`it is on ${a.id}$`));
  assert.match(failure?.fix ?? '', new RegExp(`start one of ${a.id}`));

  await allowOlder(machines.etcd, 'page');
  const older = await begin(b);
  assert.equal(older.restored?.facts.counter, '7');
  assert.match(older.restored?.reason ?? '', /an operator/);
  assert.equal(JSON.parse(machines.record()?.value ?? '').older, undefined, 'it holds for one start');
  await a.boot();
  b.crash(false);
  assert.equal((await begin(a)).restored?.facts.counter, '7', 'what was given up does not come back');
});

test('a state damaged on all nodes falls back to the previous generation, with the reason', async () => {
  const { a, b, c, begin, run } = await station({ counter: '7' });
  a.folder.write('counter', '8');
  await run(5_000);
  for (const machine of [a, b, c]) machine.crash(false);
  for (const { disk } of [b, c]) disk.rot('00000001.packs', 0.999);
  for (const machine of [b, c]) await machine.boot();
  assert.match((await begin(b)).failure?.message ?? '', /no reachable node has the state/);
  a.disk.rot('00000001.packs', 0.999);
  await a.boot();
  const { restored } = await begin(b);
  assert.deepEqual([restored?.facts.counter, b.folder.files.get('counter')], ['7', '7']);
  assert.match(restored?.reason ?? '', /does not have this generation/);
});

test('a state with a different digest than the committed one is refused', async () => {
  const { machines, a, b, begin, run } = await station({ counter: '7' });
  a.folder.write('counter', 'forged');
  await run(5_000);
  a.crash(false);
  await a.boot();
  const record = { ...JSON.parse(machines.record()?.value ?? ''), digest: '0'.repeat(64) };
  const put = { kind: 'put', key: recordKey('page'), value: JSON.stringify(record) } as const;
  await machines.etcd.txn({ compare: [], success: [put] });
  const { restored } = await begin(b);
  assert.deepEqual([restored?.facts.counter, b.folder.files.get('counter')], ['7', '7']);
  assert.match(restored?.reason ?? '', /never committed/);
});

test('a full disk on the holder or a copy delays changes, and loses nothing', async () => {
  const { a, b, begin, run } = await station({ counter: '7' });
  a.disk.most = 0;
  a.folder.write('counter', '8');
  await run(5_000);
  const stuck = a.holder?.state();
  assert.match(stuck?.fault ?? '', /no space left/);
  assert.ok((stuck?.lagMs ?? 0) >= 4_000, `${stuck?.lagMs}`);
  a.disk.most = Number.POSITIVE_INFINITY;
  await run(5_000);
  assert.deepEqual([a.holder?.state().fault, a.holder?.state().lagMs], [undefined, 0]);
  b.disk.most = 0;
  a.folder.write('counter', '9');
  await run(5_000);
  assert.equal(a.holder?.state().record.copies.includes(b.id), false);
  assert.match(a.holder?.state().copies.find(({ id }) => id === b.id)?.fault ?? '', /no space left/);
  a.crash(true);
  b.disk.most = Number.POSITIVE_INFINITY;
  assert.equal((await begin(b)).restored?.facts.counter, '9');
});

test('after recovery from an old snapshot, a holder starts with the newest state', async () => {
  const { machines, a, b, begin, run } = await station({ counter: '7' });
  const old = machines.record()?.value ?? '';
  a.folder.write('counter', '8');
  await run(5_000);
  a.crash(false);
  machines.recover(old);
  const { restored } = await begin(b);
  assert.deepEqual([restored?.facts.counter, b.folder.files.get('counter')], ['8', '8']);
  b.folder.write('counter', '9');
  await run(5_000);
  await a.boot();
  b.crash(true);
  assert.equal((await begin(a)).restored?.facts.counter, '9');
});

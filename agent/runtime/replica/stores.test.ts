import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readdirSync } from 'node:fs';
import { type TestContext, test } from 'node:test';
import { makeSandbox } from '../../testing/sandbox.ts';
import { createDraft } from './pack-writer.ts';
import type { Store } from './store.ts';
import { createStores, notesFolder } from './stores.ts';
import { emptyTree } from './tree.ts';

function write(store: Store, epoch: string) {
  const whole = { takenAt: new Date(0).toISOString(), clean: true, facts: {} };
  return createDraft({ epoch, generation: 1, after: '', store }).finish([], emptyTree(), whole);
}

/** A node that has held a role in the cluster `first`, and then is in another one. */
async function moved(t: TestContext, to: { uuid: string; ancestors?: string[] }) {
  const { paths } = makeSandbox(t);
  for (const folder of [paths.state, notesFolder(paths)]) mkdirSync(folder, { recursive: true });
  let cluster = { uuid: 'first' };
  const { storeOf } = createStores(paths, () => cluster);
  await write(await storeOf('queue'), '90');
  cluster = to;
  const store = await storeOf('queue');
  t.after(store.close);
  return { paths, store };
}

test('a node that joins another cluster takes copies from a holder with a lower epoch', async (t) => {
  const { paths, store } = await moved(t, { uuid: 'other' });
  assert.equal((await write(store, '7')).at, '7.1.0');
  assert.equal(existsSync(`${paths.state}/replicas.old/queue`), true);
  assert.equal(existsSync(notesFolder(paths)), false);
});

test('a recovered cluster keeps the copies of its ancestor', async (t) => {
  const { store } = await moved(t, { uuid: 'heir', ancestors: ['first'] });
  assert.equal(store.head, '90.1.0');
});

test('closed stores leave no file open, and open none', async (t) => {
  const { storeOf, close } = createStores(makeSandbox(t).paths, () => undefined);
  await write(await storeOf('queue'), '1');
  const before = readdirSync('/proc/self/fd').length;
  await close();
  await assert.rejects(storeOf('queue'), /the agent is stopping/);
  assert.equal(readdirSync('/proc/self/fd').length, before - 1);
});

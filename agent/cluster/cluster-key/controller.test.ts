import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { keyFile } from '../../node/identity/key-store.ts';
import type { Facts } from '../../node/status/facts.ts';
import { makeSandbox } from '../../testing/sandbox.ts';
import { engineFor, eventually } from '../engine/testing/engine.ts';
import { clusterKeyController } from './controller.ts';
import { createKeyHolder } from './held-keys.ts';

const [OLD, NEW] = [Buffer.alloc(32, 1), Buffer.alloc(32, 2)];

test('the resource follows the key that a seed brings, and each step of a rotation', async (t) => {
  const { paths, put } = makeSandbox(t);
  put('state/.keep', '');
  const keys = await createKeyHolder(paths.state, () => new Date());
  const { store } = engineFor(t, [clusterKeyController(keys)], () => true);
  const phase = () => store.get('clusterKey')?.next?.phase;
  writeFileSync(keyFile(paths.state), `${OLD.toString('base64')}\n`, { mode: 0o600 });
  assert.equal(store.get('clusterKey'), undefined);
  store.set('facts', { key: OLD } as unknown as Facts);
  await eventually(() => store.get('clusterKey')?.current.equals(OLD) === true);
  const next = { rotation: '0123456789abcdef', phase: 'distribute', key: NEW } as const;
  await keys.holdNext(next);
  await eventually(() => phase() === 'distribute');
  await keys.holdNext({ ...next, phase: 'use' });
  await eventually(() => phase() === 'use');
  await keys.adopt(next);
  await eventually(() => phase() === undefined);
  assert.deepEqual(store.get('clusterKey'), keys.now());
  assert.deepEqual(keys.now()?.current, NEW);
});

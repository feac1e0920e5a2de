import assert from 'node:assert/strict';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { test } from 'node:test';
import { makeSandbox } from '../../testing/sandbox.ts';
import { createLocalEtcd } from './local-etcd.ts';

const WISH = {
  ...{ nodeId: 'a', meshAddress: '10.42.0.1', peerPort: 7373, clientPort: 7374 },
  ...{ members: {}, state: 'new', token: 't', timers: 'slowest' },
};

test('a planned restart does not ask etcd for its version again, and one after a crash does', async (t) => {
  const { paths, put } = makeSandbox(t);
  put('state/identity.json', '{}');
  put('run/agent.lock', '');
  let programs = 0;
  const count = () => programs++;
  subscribe('child_process', count);
  t.after(() => unsubscribe('child_process', count));
  const units = { observe: async () => ({ state: 'stopped' }), start: t.mock.fn(), stop: async () => {} };
  const etcd = createLocalEtcd(paths, units);
  await etcd.start(WISH, 0);
  await etcd.stop();
  await etcd.start(WISH, 1);
  assert.deepEqual([units.start.mock.callCount(), programs], [2, 1]);
  for (const nowMs of [2, 60_000]) await etcd.start(WISH, nowMs);
  assert.deepEqual([units.start.mock.callCount(), programs], [3, 2]);
});

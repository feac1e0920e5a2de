import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, rmSync } from 'node:fs';
import { test } from 'node:test';
import { makeSandbox } from '../../testing/sandbox.ts';
import { IDS, sampleMember } from '../../testing/snapshot.ts';
import { eraseSecrets } from './erase.ts';

const [me, one, two, dead] = IDS;
const STATE = ['queue', 'queue.before', 'replicas/queue'];

async function left(t, { copies = [one, two], more = [] }) {
  const { folder: state } = makeSandbox(t);
  for (const name of [...STATE, 'snapshots', 'k3s', 'etcd.aside-2-copied', 'images', ...more])
    mkdirSync(`${state}/${name}`, { recursive: true });
  const whole = {
    generation: 1,
    digest: '0'.repeat(64),
    takenAt: new Date(0).toISOString(),
    clean: true,
    facts: {},
  };
  const value = JSON.stringify({ ...whole, epoch: '1', at: '1.1.0', copies });
  const resources = {
    facts: { identity: { id: me }, settings: { settings: {} } },
    core: [one, two, dead],
    gossip: { members: [sampleMember(1), sampleMember(2), sampleMember(3, 'failed')] },
  };
  const conditions = await eraseSecrets({
    ...{ paths: { state }, get: (name) => resources[name], log: { info() {} } },
    etcd: { range: async () => ({ kvs: [{ value, modRevision: '1' }] }) },
    states: { erase: async () => rmSync(`${state}/replicas`, { recursive: true }) },
    workloads: [{ name: 'queue', placement: 'holder', state: { folder: 'queue' } }, { coreFolders: ['k3s'] }],
  });
  return [...readdirSync(state).sort(), ...conditions.map(({ code }) => code)];
}

test('a worker erases snapshots, etcd data and states, and nothing else', async (t) => {
  assert.deepEqual(await left(t, {}), ['images']);
  assert.deepEqual(await left(t, { copies: [me, one, two] }), ['images']);
});

test('a worker keeps a state that too few living core nodes have', async (t) => {
  for (const copies of [[dead], [me, one, dead]])
    assert.deepEqual(await left(t, { copies }), ['images', 'queue', 'queue.before', 'replicas']);
});

test('a worker leaves what may be the only copy to the operator, and says so', async (t) => {
  assert.deepEqual(await left(t, { more: ['etcd.aside-1', 'replicas.old'] }), [
    'etcd.aside-1',
    'images',
    'replicas.old',
    'core.leftover',
  ]);
});

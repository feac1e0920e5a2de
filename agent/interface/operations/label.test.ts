import assert from 'node:assert/strict';
import { test } from 'node:test';
import { KEYS } from '../../base/records/keys.ts';
import { createMemoryEtcd } from '../../testing/memory-etcd.ts';
import { label } from './label.ts';

const NODE = '1'.repeat(43);
const KEY = KEYS.labels(NODE);

test('labels add to those of earlier orders, and a reset discards them', async () => {
  const etcd = createMemoryEtcd();
  await label(etcd, NODE, { name: 'n1', changes: { disk: 'ssd' } });
  await label(etcd, NODE, { name: 'n1', changes: { gpu: null } });
  assert.equal((await etcd.range(KEY)).kvs[0]?.value, '{"changes":{"disk":"ssd","gpu":null}}');
  await label(etcd, NODE, { name: 'n1', changes: {}, reset: true });
  assert.deepEqual((await etcd.range(KEY)).kvs, []);
});

test('labels that were written for a newer Cluster-OS are refused, and stay as they are', async () => {
  const etcd = createMemoryEtcd();
  const value = '{"version":2,"labels":["disk=ssd"]}';
  await etcd.put(KEY, value);
  for (const reset of [false, true]) {
    await assert.rejects(label(etcd, NODE, { name: 'n1', changes: { disk: 'hdd' }, reset }), {
      code: 'label.newer',
      message: /written by a newer Cluster-OS/,
    });
  }
  assert.equal((await etcd.range(KEY)).kvs[0]?.value, value);
});

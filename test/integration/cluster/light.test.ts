// needs: cpu 0.8, memory 1 GiB
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Result, runLight } from '../../cluster/light/run.ts';
import { depth } from '../../depth.ts';

async function resultsOf(whole: number, events: readonly Result['event'][]): Promise<Result[]> {
  const scenario = { nodes: 12, whole, events, timers: 'normal', limitSeconds: 100 * events.length } as const;
  const results = await Array.fromAsync(runLight(scenario));
  assert.deepEqual(
    results.map(({ event, lacking }) => [event, lacking]),
    events.map((event) => [event, []]),
  );
  return results;
}

test('twelve light nodes that are powered on at once register in a real etcd', async () => {
  const [{ etcd, node, peers }] = await resultsOf(3, ['power-on']);
  assert.ok(etcd.writes >= 12, `${etcd.writes} writes`);
  const counted = { ...node, etcdCpuMs: etcd.cpuMs, peerRequests: peers.requests };
  for (const [what, count] of Object.entries(counted)) assert.ok(count > 0, what);
});

test('light nodes outlast a lost rack, a key rotation and an upgrade', {
  skip: depth('the events of bench:light on twelve nodes', 2),
}, async () => {
  await resultsOf(8, ['power-on', 'rack-lost', 'power-on', 'rotation', 'upgrade']);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Resources } from '../../cluster/engine/resources.ts';
import type { RoleContext } from '../../runtime/contract/workload.ts';
import { IDS, NAMES, sampleSnapshot } from '../../testing/snapshot.ts';
import { createK3sApi } from './api.ts';
import type { Kube } from './kube.ts';

test('the holder of the API adds servers, sets labels, and counts servers that have joined', async () => {
  const [alpha] = IDS;
  const value = JSON.stringify({
    cluster: '0'.repeat(16),
    servers: { [alpha]: '1'.repeat(16) },
    begun: true,
  });
  const base = sampleSnapshot();
  const registry = { ...base.registry, kept: { 'k3s-server': { value, revision: '7' } } };
  const seen = {
    ...base,
    registry: { ...registry, labels: { [alpha]: { disk: 'ssd' } } },
    facts: { identity: { id: alpha }, settings: {} },
  } as unknown as Partial<Resources>;
  const done: unknown[] = [];
  const kube: Partial<Kube> = {
    nodes: async () =>
      // Delta has failed, by gossip, and has no seat.
      [0, 3].map((at) => ({
        ...{ name: NAMES[at] ?? '', id: IDS[at], isReady: at === 0, isCordoned: false, isLeaving: false },
        labels: { 'node-role.kubernetes.io/control-plane': 'true' },
      })),
    pods: async () => [],
    label: async (name, changes) => void done.push(name, changes),
  };
  const end = new AbortController();
  const context = {
    view: { get: (name: keyof Resources) => seen[name] },
    paths: { state: '/nowhere/state', run: '/nowhere/run' },
    keep: async (_: string, { servers }: { servers: object }) => done.push(Object.keys(servers).length) > 0,
    report: async ({ summary }: { summary: string }) => {
      done.push(summary);
      end.abort();
    },
  } as unknown as RoleContext;
  await createK3sApi(() => kube as Kube).tend?.(context, end.signal);
  assert.deepEqual(done, [
    3,
    'alpha',
    { 'clusteros.io/disk': 'ssd' },
    '1 of 2 nodes ready, 1 server; delta is not ready: the machine is unreachable',
  ]);
});

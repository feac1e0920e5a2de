import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { HaltReason } from '../cluster/engine/halt-reason.ts';
import type { Resources } from '../cluster/engine/resources.ts';
import { createStore } from '../cluster/engine/store.ts';
import { fingerprint } from '../node/identity/keys.ts';
import type { FoundCondition } from '../node/status/status.ts';
import { sampleSnapshot as world } from '../testing/snapshot.ts';
import { createSnapshots } from './snapshot.ts';

const LEFT: HaltReason = {
  code: 'node.left',
  condition: {
    code: 'node.left',
    state: 'waiting',
    summary: 'this node has left its cluster',
    endedBy: 'node-agent join ADDRESS',
  },
};

test('a node that has left reports it at once, even while its engines are stopping', () => {
  const store = createStore<Resources>();
  const { ownCard, gossip, mesh, consensus, registry, roles } = world();
  for (const [name, value] of Object.entries({ ownCard, gossip, mesh, consensus, registry, roles })) {
    store.set(name as keyof Resources, value as never);
  }
  store.set('clusterKey', { current: Buffer.alloc(32, 7) });
  let halted: HaltReason | undefined;
  let found: readonly FoundCondition[] = [];
  const snapshot = createSnapshots({
    store,
    events: { recent: () => [], count: () => 0 },
    refusals: () => [],
    found: () => found,
    halted: () => halted,
  });
  assert.deepEqual(snapshot.conditions(), []);
  assert.equal(snapshot.view().members.length, 4);
  assert.equal(snapshot.view().cluster.keyFingerprint, fingerprint(Buffer.alloc(32, 7)));

  halted = LEFT;
  assert.deepEqual(
    snapshot.conditions().map(({ code }) => code),
    ['node.stopping'],
  );
  assert.match(snapshot.conditions()[0]?.summary ?? '', /^this node has left its cluster;/);
  found = LEFT.condition === undefined ? [] : [LEFT.condition];
  assert.deepEqual(snapshot.conditions(), found);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DEFAULT_SETTINGS } from '../../base/config/settings.ts';
import type { View } from '../../cluster/engine/controller.ts';
import type { Resources } from '../../cluster/engine/resources.ts';
import { IDS } from '../../testing/snapshot.ts';
import { clusterFactsOf } from './cluster-facts.ts';

const [ME = ''] = IDS;
const SETTINGS = { ...DEFAULT_SETTINGS, labels: { disk: 'hdd' } };
const EMPTY = { nodes: [], addresses: {}, names: {}, holders: [], evicted: [], tokens: [] };

function clusterFactsWith(registry: Resources['registry'] | undefined) {
  const resources = {
    facts: { identity: { id: ME }, settings: { settings: SETTINGS } },
    consensus: { place: 'voter', quorum: true, endpoints: ['x'], voters: [ME], learners: [] },
    mesh: { ready: true },
    registry,
  } as unknown as Resources;
  const view: View = { get: (name) => resources[name], nudge: () => {} };
  const clusterFacts = clusterFactsOf(view, undefined);
  assert.ok(clusterFacts);
  return clusterFacts;
}

test('a node uses the labels of its settings and the changes of operators', () => {
  assert.deepEqual(clusterFactsWith(EMPTY).labels, { disk: 'hdd' });
  assert.equal(clusterFactsWith(EMPTY).may, true);
  const changed = clusterFactsWith({ ...EMPTY, labels: { [ME]: { disk: null, retired: '' } } });
  assert.deepEqual(changed.labels, { retired: '' });
});

test('a node that has not read the changed labels holds no role', () => {
  const { may } = clusterFactsWith(undefined);
  assert.ok(may !== true);
  assert.match(may.reason, /registry/);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PLANNED_ABSENCE_MS, plannedAbsences } from '../registry/planned-absence.ts';
import { planMembership } from './membership.ts';

/** The voters a, b and c, of which c is off, and the spare node d. */
function stepAfter(nowMs, restarting, cluster = 'ours') {
  const registry = { kept: { upgrade: { value: JSON.stringify({ version: 1, cluster, restarting }) } } };
  return planMembership({
    ...{ nowMs, self: 'a', clusterId: '1', lastChangeMs: 0, graceMs: 60_000 },
    ...{ leaving: new Set(), evicted: new Set(), lost: new Set(), away: plannedAbsences(registry, 'ours') },
    members: [...'abc'].map((id) => ({ id, name: id, peerUrls: [id], learner: false })),
    health: new Map([...'abc'].map((id) => [id, { reachable: id !== 'c', sinceMs: 0 }])),
    nodes: [...'abcd'].map((id) => ({ id, peerUrl: id, alive: id !== 'c', sinceMs: 0, version: '3.5.16' })),
  }).kind;
}

test('a voter that restarts for an upgrade is replaced only if it never returns', () => {
  assert.equal(stepAfter(600_000, []), 'remove');
  assert.equal(stepAfter(600_000, ['c']), 'calm');
  assert.equal(stepAfter(PLANNED_ABSENCE_MS, ['c']), 'remove');
  assert.equal(stepAfter(600_000, ['c'], 'of a restored snapshot'), 'remove');
});

test('a node that is about to restart replaces no voter', () => {
  assert.equal(stepAfter(600_000, ['d']), 'calm');
});

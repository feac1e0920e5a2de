import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DEFAULT_SETTINGS } from '../../base/config/settings.ts';
import { createLog } from '../../base/log.ts';
import { createRoleWatch } from './role-watch.ts';

const [ME, OTHER] = ['1', '2'].map((digit) => digit.repeat(43));

/** The target of a move of a role that requires munge. @returns its decision at a time */
function target() {
  let nowMs = 0;
  const facts = {
    ...{ me: ME, leaseSeconds: 10, slack: 1, range: '10.42.0.0/16', may: true, quorum: true },
    ...{ voters: [ME, OTHER], alive: [ME, OTHER], versions: {}, voterVersions: [], holders: [] },
    ...{ workloads: DEFAULT_SETTINGS.workloads, labels: {}, running: [], waiting: ['munge'] },
    moves: { page: { to: ME, fence: '7', revision: '7' } },
  };
  const watch = createRoleWatch({
    role: { name: 'page', placement: 'holder', requires: 'munge' },
    ...{ clusterFacts: facts, instance: ME, client: {}, changed: () => {}, effects: () => ({}) },
    time: { nowMs: () => nowMs, pause: async () => {} },
    log: createLog({ write: () => {} }),
  });
  return (atMs: number, more = {}) => {
    nowMs = atMs;
    watch.see({ id: OTHER, createRevision: '3', modRevision: `${3 + atMs}`, leaseMs: 10_000 });
    return watch.decide({ ...facts, ...more });
  };
}

test('the target of a move accepts it when the workload that the role requires has started', () => {
  const decide = target();
  assert.equal(decide(0).answer, undefined);
  assert.equal(decide(2_000, { running: ['munge'], waiting: [] }).answer, 'ready');
});

test('a move is refused after 30 s of waiting, and the next move waits again', () => {
  const decide = target();
  decide(0);
  const late = decide(29_000);
  assert.deepEqual([late.answer, late.againMs], [undefined, 1_000]);
  assert.match(decide(30_000).answer.reason, /needs munge/);
  assert.equal(decide(31_000, { moves: { page: { to: ME, fence: '9', revision: '9' } } }).answer, undefined);
});

test('a move is refused at once when waiting cannot help', () => {
  assert.match(target()(0, { waiting: [] }).answer.reason, /needs munge/);
  const may = { reason: 'this node is shutting down', endedBy: '' };
  assert.equal(target()(0, { may }).answer, may);
});

test('a role that starts last waits for the workloads of a new cluster, but not for ever', () => {
  const facts = {
    ...{ me: ME, leaseSeconds: 10, slack: 1, range: '10.42.0.0/16', may: true, quorum: true },
    ...{ voters: [ME], alive: [ME], versions: {}, voterVersions: [], holders: [], moves: {} },
    ...{ workloads: DEFAULT_SETTINGS.workloads, labels: {}, running: [], waiting: ['slurm-node'] },
  };
  const watch = createRoleWatch({
    role: { name: 'page', placement: 'holder', startsLast: true },
    ...{ clusterFacts: facts, instance: ME, client: {}, changed: () => {}, effects: () => ({}) },
    time: { nowMs: () => 0, pause: async () => {} },
    log: createLog({ write: () => {} }),
  });
  watch.see(undefined);
  assert.equal(watch.decide(facts).againMs, 15_000);
  assert.equal(watch.roleHold.state, 'idle');
  watch.decide({ ...facts, waiting: [] });
  assert.equal(watch.roleHold.state, 'taking');
});

test('a role that can wait keeps a lease of 10 s at fast timers, unless the settings ask for them', () => {
  const leaseOf = (canWait: boolean, more: object) => {
    const facts = {
      ...{ me: ME, leaseSeconds: 4, slack: 1, range: '10.42.0.0/16', may: true, quorum: true },
      ...{ voters: [ME], alive: [ME], versions: {}, voterVersions: [], holders: [], moves: {} },
      ...{ workloads: DEFAULT_SETTINGS.workloads, labels: {}, running: [], waiting: [], ...more },
    };
    let written = '';
    const txn = ({ success }) => {
      written = success[0].value;
      return new Promise(() => {});
    };
    const watch = createRoleWatch({
      role: { name: 'page', placement: 'holder', canWait },
      ...{ clusterFacts: facts, instance: ME, client: { txn }, changed: () => {}, effects: () => ({}) },
      time: { nowMs: () => 0, pause: () => new Promise(() => {}) },
      log: createLog({ write: () => {} }),
    });
    watch.see(undefined);
    watch.decide(facts);
    return JSON.parse(written).lease;
  };
  assert.equal(leaseOf(false, {}), 4);
  assert.equal(leaseOf(true, {}), 10);
  assert.equal(leaseOf(true, { isLeaseSet: true }), 4);
  assert.equal(leaseOf(true, { leaseSeconds: 30 }), 30);
});

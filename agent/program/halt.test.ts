import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createLog } from '../base/log.ts';
import type { HaltReason } from '../cluster/engine/halt-reason.ts';
import type { UnitName, Units } from '../cluster/engine/units.ts';
import { haltController } from './halt.ts';

function halted(reason: () => HaltReason | undefined) {
  const running = new Set<UnitName>(['serf', 'etcd']);
  const done: string[] = [];
  const units: Units = {
    start: async () => assert.fail('nothing is started by a halt'),
    stop: async (name) => {
      running.delete(name);
    },
    observe: async (name) => ({ state: running.has(name) ? 'running' : 'stopped', lastLines: [] }),
    signal: async () => assert.fail('no program gets a signal'),
  };
  const controller = haltController({
    units,
    tearDownMesh: async () => void done.push('mesh'),
    resignRoles: async () => void done.push('roles'),
    stopWorkloads: async () => void done.push('workloads'),
    log: createLog({ write: () => {}, format: 'text' }),
    reason,
    again: () => void done.push('again'),
  });
  const pass = () =>
    controller.reconcile({ get: () => undefined, nudge: () => {} }, new AbortController().signal);
  return { running, done, pass };
}

test('a halted node stops its engines, even one that a running pass starts later', async () => {
  const { running, done, pass } = halted(() => ({ code: 'identity.duplicate' }));
  await pass();
  assert.deepEqual([...running], []);
  assert.deepEqual(done.slice(0, 2), ['roles', 'workloads']);
  running.add('serf');
  await pass();
  assert.deepEqual([...running], []);
  assert.equal(done.filter((word) => word === 'roles').length, 1);
});

test('the node restarts when the reason for its halt is gone', async () => {
  let reason: HaltReason | undefined = { code: 'identity.duplicate' };
  const { done, pass } = halted(() => reason);
  await pass();
  reason = undefined;
  await pass();
  assert.equal(done.at(-1), 'again');
});

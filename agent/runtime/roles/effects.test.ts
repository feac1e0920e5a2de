import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { clock } from '../../base/host.ts';
import type { UnitState } from '../../cluster/engine/units.ts';
import { makeSandbox } from '../../testing/sandbox.ts';
import type { Restored, Role } from '../contract/workload.ts';
import { createEffects } from './effects.ts';
import type { StateKeeper } from './state-keeper.ts';

const RESTORED: Restored = { kind: 'crash', generation: 7, facts: { job: '12' } };

/** A role with a state, and all that is done for it, in order. */
function station(
  t: TestContext,
  { unit = 'running', tend }: { readonly unit?: UnitState['state']; readonly tend?: Role['tend'] } = {},
) {
  const done: string[] = [];
  const keeper: StateKeeper = {
    async restore() {
      done.push('restore');
      return RESTORED;
    },
    begin: () => void done.push('keep'),
    health: async () => true,
    finish: async (clean) => void done.push(clean ? 'last, clean' : 'last'),
    handOver: async () => true,
    end: () => void done.push('end'),
    state: () => undefined,
    conditions: () => [],
  };
  const role: Role = {
    name: 'page',
    placement: 'holder',
    prepare: async ({ restored }) => void done.push(`prepare after ${restored.kind} ${restored.facts.job}`),
    units: () => [{ name: 'role-page', argv: ['/bin/true'], configDigest: '' }],
    health: async () => true,
    ...(tend === undefined ? {} : { tend }),
  };
  const effects = createEffects({
    ...{
      client: { txn: async () => assert.fail('nothing to report') },
      view: { get: () => undefined },
      ask: async () => [],
    },
    ...{ role, keeper, address: '10.42.255.9', selfArgv: ['/bin/true'], paths: makeSandbox(t).paths },
    units: {
      start: async () => void done.push('start'),
      stop: async () => void done.push('stop'),
      signal: async () => true,
      observe: async () => ({ state: unit, lastLines: [] }),
    },
    addresses: {
      hold: async () => void done.push('address'),
      release: async () => void done.push('no address'),
      listHeld: async () => [],
    },
    time: { nowMs: clock.monotonicMs, pause: clock.pause },
    log: { error: (event) => void done.push(event) },
  });
  return { done, effects };
}

test('units start on the stored state, and their last changes are stored before a handover', async (t) => {
  const { done, effects } = station(t);
  const right = { fence: '5', leaseMs: 10_000, mayAct: () => true };
  await effects.start(right, new AbortController().signal);
  assert.deepEqual(done.splice(0), ['address', 'restore', 'prepare after crash 12', 'keep', 'start']);
  await effects.stop(5_000);
  assert.deepEqual(done, ['stop', 'last, clean', 'end', 'no address']);
});

test('a state is not clean after failed units, nor when the lease leaves no time', async (t) => {
  const failed = station(t, { unit: 'failed' });
  await failed.effects.stop(5_000);
  assert.deepEqual(failed.done, ['stop', 'last', 'end', 'no address']);
  const late = station(t);
  await late.effects.stop(1_000);
  assert.deepEqual(late.done.sort(), ['end', 'no address', 'stop']);
});

test('nothing starts when the lease expired during the fetch of the state', async (t) => {
  const { done, effects } = station(t);
  const right = { fence: '5', leaseMs: 10_000, mayAct: () => !done.includes('restore') };
  await assert.rejects(effects.start(right, new AbortController().signal), { code: 'role.late' });
  assert.deepEqual(done, ['address', 'restore']);
});

test('a role restarts its units after its work, but not once it has ended', async (t) => {
  const right = { fence: '5', leaseMs: 10_000, mayAct: () => true };
  for (const [ends, starts] of [
    [false, 2],
    [true, 1],
  ] as const) {
    const work = Promise.withResolvers<void>();
    const tended = Promise.withResolvers<void>();
    const { done, effects } = station(t, {
      tend: ({ restart }) => restart(() => work.promise).finally(tended.resolve),
    });
    await effects.start(right, new AbortController().signal);
    const stopping = ends ? effects.stop(1_000) : undefined;
    work.resolve();
    await Promise.all([tended.promise, stopping]);
    assert.equal(done.filter((what) => what === 'start').length, starts);
  }
});

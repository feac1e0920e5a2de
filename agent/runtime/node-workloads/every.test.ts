import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { DEFAULT_SETTINGS, type Settings } from '../../base/config/settings.ts';
import { AgentError } from '../../base/errors.ts';
import { createLog } from '../../base/log.ts';
import type { View } from '../../cluster/engine/controller.ts';
import type { Resources } from '../../cluster/engine/resources.ts';
import { makeSandbox } from '../../testing/sandbox.ts';
import { IDS, sampleSnapshot } from '../../testing/snapshot.ts';
import { fakeUnits } from '../contract/testing/fake-units.ts';
import type { NodeUnit, NodeWorkload, Obstacle } from '../contract/workload.ts';
import { createEvery } from './every.ts';
import { forgetAll } from './node-units.ts';
import { loadStarted } from './started.ts';

const unit = (name: `node-${string}`, configDigest = '1'): NodeUnit => ({
  name,
  argv: ['/bin/true'],
  configDigest,
});
const PAIR = [unit('node-a'), unit('node-b')];

/** Alpha of the made-up cluster with one workload of two units; what it shall run and what the agent knows can change. */
function node(t: TestContext) {
  const { paths } = makeSandbox(t);
  const units = fakeUnits();
  const said = { units: PAIR as readonly NodeUnit[] | Obstacle, prepared: 0, tended: 0 };
  const workload: NodeWorkload = {
    name: 'page',
    placement: 'every',
    units: () => said.units,
    prepare: async () => {
      said.prepared += 1;
    },
    tend: async () => {
      said.tended += 1;
      return [];
    },
  };
  const resources: Partial<Resources> = { ...sampleSnapshot(), facts: factsWith({}) };
  const view: View = { get: (name) => resources[name], nudge: () => {} };
  let nowMs = 1_000_000;
  const log = createLog({ write: () => {} });
  const agent = (workloads: readonly NodeWorkload[] = [workload]) =>
    createEvery({
      ...{ ask: async () => [], keep: async () => true },
      units,
      selfArgv: ['/usr/bin/node-agent'],
      paths,
      log,
      workloads,
      nowMs: () => nowMs,
    });
  const passOf = async (controller: ReturnType<typeof agent>, afterMs = 0) => {
    nowMs += afterMs;
    const outcome = await controller.reconcile(view, t.signal);
    return {
      ...outcome,
      state: outcome.outputs?.workloads?.[0],
      codes: outcome.conditions?.map(({ code }) => code),
    };
  };
  const controller = agent();
  const pass = (afterMs?: number) => passOf(controller, afterMs);
  return { paths, units, log, said, resources, agent, controller, pass, passOf };
}

function factsWith(workload: Partial<Settings['workloads']['page']>): Resources['facts'] {
  const page = { ...DEFAULT_SETTINGS.workloads.page, ...workload };
  const settings = { ...DEFAULT_SETTINGS, workloads: { ...DEFAULT_SETTINGS.workloads, page } };
  return { identity: { id: IDS[0] }, settings: { settings } } as unknown as Resources['facts'];
}

test('units start in order after one preparation, and are maintained while they run', async (t) => {
  const { units, said, pass } = node(t);
  assert.equal((await pass()).state?.state, 'running');
  await pass();
  assert.deepEqual(units.done, ['+node-a', '+node-b']);
  assert.deepEqual([said.prepared, said.tended], [1, 2]);
});

test('a changed configuration restarts only its unit, and an unwanted unit stops', async (t) => {
  const { units, said, pass } = node(t);
  await pass();
  said.units = [unit('node-a'), unit('node-b', '2')];
  await pass();
  said.units = [unit('node-b', '2')];
  await pass();
  assert.deepEqual(units.done.slice(2), ['-node-b', '+node-b', '-node-a']);
});

test('a new agent finds running units, and stops them when a label excludes the node', async (t) => {
  const { units, resources, pass, passOf, agent } = node(t);
  await pass();
  const next = agent();
  assert.equal((await passOf(next)).state?.state, 'running');
  assert.equal(units.done.length, 2);
  resources.facts = factsWith({ where: 'disk=ssd' });
  const { state } = await passOf(next);
  assert.equal(state?.state, 'unwanted');
  assert.match(state?.reason ?? '', /disk=ssd/);
  assert.deepEqual(units.done.slice(2), ['-node-b', '-node-a']);
  resources.facts = factsWith({});
  assert.equal((await passOf(next)).state?.state, 'running');
});

test('running programs continue without mesh, registry or settings; nothing new starts', async (t) => {
  const { units, resources, said, pass, passOf, agent } = node(t);
  await pass();
  const known = { ...resources };
  for (const name of ['mesh', 'registry', 'consensus', 'facts'] as const) {
    Object.assign(resources, known, { [name]: undefined });
    const { state } = await passOf(agent());
    assert.equal(state?.state, 'waiting', name);
    assert.match(state?.reason ?? '', /running programs continue$/, name);
    assert.ok(state?.endedBy, name);
  }
  Object.assign(resources, known);
  said.units = { reason: 'no controller yet', endedBy: 'a node takes the role' };
  assert.equal((await pass()).state?.reason, 'no controller yet; running programs continue');
  assert.deepEqual(units.done, ['+node-a', '+node-b']);

  const fresh = node(t);
  Object.assign(fresh.resources, { mesh: undefined });
  assert.equal((await fresh.pass()).state?.state, 'waiting');
  assert.deepEqual(fresh.units.done, []);
});

test('a unit that exits restarts with backoff, and its last lines are a condition', async (t) => {
  const { units, said, pass } = node(t);
  await pass();
  const pauses: (number | undefined)[] = [];
  for (let round = 0; round < 4; round += 1) {
    units.crash('node-a', ['cannot bind', 'giving up']);
    const ended = await pass(1);
    assert.equal(ended.state?.state, 'failed');
    assert.deepEqual(ended.codes, ['workload.page.failed']);
    assert.equal(ended.conditions?.[0]?.evidence, 'cannot bind\ngiving up');
    const pauseMs = 500 * 2 ** round;
    pauses.push(ended.againMs);
    await pass(pauseMs - 1);
    assert.equal(units.done.length, 2 + round);
    const again = await pass(1);
    assert.equal(again.state?.state, 'running');
    assert.deepEqual(again.codes, ['workload.page.failed'], 'it is shown a while longer');
  }
  assert.deepEqual(units.done.slice(2), Array(4).fill('+node-a'), 'the other one went on');
  assert.equal(said.prepared, 5);
  assert.deepEqual((await pass(60_000)).codes, []);
});

test('a changed configuration is tried at once, however often the last one failed', async (t) => {
  const { units, said, pass } = node(t);
  await pass();
  units.crash('node-a');
  assert.equal((await pass()).state?.state, 'failed');
  said.units = [unit('node-a', '2'), unit('node-b')];
  assert.equal((await pass()).state?.state, 'running');
});

test('a unit that cannot start delays those after it; a missing program is no failure', async (t) => {
  const { units, pass } = node(t);
  const missing = {
    code: 'unit.missing-program',
    exit: 'internal',
    message: 'a is not installed',
    fix: 'install a',
  } as const;
  units.refuse('node-a', new AgentError(missing));
  const { state, codes } = await pass();
  assert.deepEqual(
    [state?.state, state?.reason, state?.endedBy],
    ['waiting', 'a is not installed', 'install a'],
  );
  assert.deepEqual([codes, units.done], [[], []]);
  units.refuse('node-a', new Error('the disk is full'));
  const broken = await pass(30_000);
  assert.deepEqual([broken.state?.state, broken.codes], ['failed', ['workload.page.failed']]);
  units.refuse('node-a', undefined);
  assert.equal((await pass(30_000)).state?.state, 'running');
  assert.deepEqual(units.done, ['+node-a', '+node-b']);
});

test('a node that leaves stops everything, and restarts it only if it stays after all', async (t) => {
  const { units, controller, pass } = node(t);
  await pass();
  await controller.stopAll('the node leaves');
  assert.equal((await pass()).state?.reason, 'the node leaves');
  assert.deepEqual(units.done.slice(2), ['-node-b', '-node-a']);
  controller.resume();
  assert.equal((await pass()).state?.state, 'running');
});

test('a reset or an agent without the workload stops its units by the stored record', async (t) => {
  const { paths, units, log, pass, passOf, agent } = node(t);
  await pass();
  await forgetAll({ paths, units, log }, []);
  assert.deepEqual(units.done.slice(2), ['-node-b', '-node-a']);
  await passOf(agent());
  await passOf(agent([]));
  assert.deepEqual(units.done.slice(6), ['-node-b', '-node-a']);
  assert.deepEqual((await loadStarted(paths)).workloads(), []);
});

test('a workload waits until it serves, and leaves nothing where other nodes run it', async (t) => {
  const { units, said, agent, passOf } = node(t);
  const starting = { reason: 'it is starting', endedBy: 'a minute' };
  const serves = { now: starting as true | Obstacle };
  const elsewhere = { isElsewhere: true, reason: 'others run it', endedBy: 'one of them is lost' } as const;
  const place = { here: true };
  const controller = agent([
    {
      name: 'page',
      placement: 'every',
      units: () => (place.here ? said.units : elsewhere),
      ready: async () => serves.now,
      cleanUp: () => unit('node-clean-up'),
    },
  ]);
  assert.deepEqual((await passOf(controller)).state, {
    name: 'page',
    state: 'waiting',
    ...starting,
    sinceMs: 1_000_000,
  });
  serves.now = true;
  assert.equal((await passOf(controller)).state?.state, 'running');
  place.here = false;
  const passing = passOf(controller);
  while (!units.done.includes('+node-clean-up')) await new Promise(setImmediate);
  units.crash('node-clean-up');
  assert.equal((await passing).state?.reason, 'others run it');
  assert.deepEqual(units.done.slice(2), ['-node-b', '-node-a', '+node-clean-up']);
  await passOf(controller);
  assert.equal(units.done.length, 5, 'once is enough');
});

test('a workload with an unexpected failure does not block others', async (t) => {
  const { units, said, agent, passOf } = node(t);
  const odd: NodeWorkload = {
    name: 'node-metrics',
    placement: 'every',
    units: () => assert.fail('a slip'),
  };
  const good: NodeWorkload = { name: 'page', placement: 'every', units: () => said.units };
  const { outputs, codes } = await passOf(agent([odd, good]));
  assert.deepEqual(
    outputs?.workloads?.map(({ state }) => state),
    ['failed', 'running'],
  );
  assert.deepEqual(codes, ['workload.node-metrics.failed']);
  assert.equal(units.done.length, 2);
});

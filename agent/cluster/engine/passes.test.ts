import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { AGAIN, type Controller, type Outcome } from './controller.ts';
import type { Gossip } from './resources.ts';
import { engineFor, eventually, GOSSIP, MESH } from './testing/engine.ts';

test('a pass that takes too long is aborted, and the next one waits for its end', async (t) => {
  let [running, most, passes, others] = [0, 0, 0, 0];
  let aborted = false;
  let end = () => {};
  const { engine, gaveUp } = engineFor(t, [
    {
      name: 'slow',
      inputs: [],
      outputs: [],
      timeoutMs: 50,
      reconcile: async (_view, signal) => {
        passes += 1;
        running += 1;
        most = Math.max(most, running);
        signal.addEventListener('abort', () => {
          aborted = true;
        });
        if (passes === 1) await new Promise<void>((resolve) => (end = resolve));
        running -= 1;
        return {};
      },
    },
    {
      name: 'other',
      inputs: [],
      outputs: [],
      reconcile: async () => {
        others += 1;
        return { againMs: 5 };
      },
    },
  ]);
  await eventually(() =>
    engine.conditions().some(({ summary }) => /not finished after 0.05 s/.test(summary)),
  );
  assert.ok(aborted);
  const before = others;
  await eventually(() => others > before + 100);
  assert.deepEqual([passes, running], [1, 1]);
  end();
  await eventually(() => passes === 2 && engine.conditions().length === 0);
  assert.deepEqual([most, gaveUp], [1, []]);
});

test('a pass that ignores its abort ends the process, with its name in the log', async (t) => {
  let [passes, end] = [0, () => {}];
  const { gaveUp } = engineFor(t, [
    {
      name: 'hung',
      inputs: [],
      outputs: [],
      timeoutMs: 20,
      abortedMs: 30,
      reconcile: async () => {
        passes += 1;
        await new Promise<void>((resolve) => (end = resolve));
        return {};
      },
    },
  ]);
  await eventually(() => gaveUp.length === 1);
  assert.deepEqual(gaveUp, ['hung was aborted after 0.02 s and is still running 0.03 s later']);
  assert.equal(passes, 1);
  end();
});

test('an output that a pass no longer produces is removed; a failed pass leaves it', async (t) => {
  let say: () => Outcome = () => ({ outputs: { gossip: GOSSIP } });
  const seen: (Gossip | undefined)[] = [];
  let nudge = () => {};
  const { store, engine } = engineFor(t, [
    {
      name: 'writer',
      inputs: [],
      outputs: ['gossip'],
      reconcile: async (view) => {
        nudge = view.nudge;
        return say();
      },
    },
    {
      name: 'reader',
      inputs: ['gossip'],
      outputs: [],
      reconcile: async (view) => {
        seen.push(view.get('gossip'));
        return {};
      },
    },
  ]);
  await eventually(() => seen.at(-1) !== undefined);
  say = () => {
    throw new Error('not now');
  };
  nudge();
  await eventually(() => engine.conditions().length === 1);
  assert.deepEqual(store.get('gossip'), GOSSIP);
  say = () => ({});
  await eventually(() => store.get('gossip') === undefined && seen.at(-1) === undefined);
});

test('a halted node keeps only the outputs of controllers that continue', async (t) => {
  let [halted, underWay] = [false, false];
  let release = () => {};
  const { store } = engineFor(
    t,
    [
      {
        name: 'waits',
        inputs: [],
        outputs: ['gossip'],
        reconcile: async () => ({ outputs: { gossip: GOSSIP }, againMs: 600_000 }),
      },
      {
        name: 'busy',
        inputs: [],
        outputs: ['mesh'],
        reconcile: async (view, signal) => {
          if (view.get('mesh') !== undefined) {
            underWay = true;
            await new Promise<void>((resolve) => {
              release = resolve;
              signal.addEventListener('abort', () => resolve());
            });
          }
          return { outputs: { mesh: MESH }, againMs: 1 };
        },
      },
      {
        name: 'goes on',
        inputs: [],
        outputs: ['links'],
        whileHalted: true,
        reconcile: async () => ({ outputs: { links: [] } }),
      },
    ],
    () => halted,
  );
  await eventually(() => underWay && store.get('gossip') !== undefined);
  halted = true;
  await eventually(() => store.get('mesh') === undefined && store.get('gossip') === undefined);
  release();
  await delay(50);
  assert.equal(store.get('mesh'), undefined, 'what a pass of before says is not believed');
  assert.deepEqual(store.get('links'), []);
  halted = false;
  await eventually(() => store.get('mesh') !== undefined && store.get('gossip') !== undefined);
});

test('a pass that ignores the end is left when the process ends, and awaited when it goes on', async (t) => {
  let release = () => {};
  let passes = 0;
  let closed = 0;
  const deaf: Controller = {
    name: 'deaf',
    inputs: [],
    outputs: [],
    reconcile: () =>
      new Promise((resolve) => {
        passes += 1;
        release = () => resolve({});
      }),
    close: async () => {
      closed += 1;
    },
  };
  const leaving = engineFor(t, [deaf]);
  await eventually(() => passes === 1);
  leaving.end.abort('SIGTERM');
  await leaving.engine.done;
  assert.equal(closed, 1);

  const going = engineFor(t, [deaf]);
  await eventually(() => passes === 2);
  going.end.abort(AGAIN);
  await delay(1_500);
  assert.equal(closed, 1);
  release();
  await going.engine.done;
  assert.equal(closed, 2);
});

test('on slow timers, an aborted pass gets more time before the process ends', async (t) => {
  const { promise, resolve } = Promise.withResolvers();
  const hung = { name: 'hung', inputs: [], outputs: [], timeoutMs: 20, abortedMs: 30 };
  const { gaveUp, store } = engineFor(t, [{ ...hung, reconcile: () => promise }]);
  store.set('timers', { step: 'slowest', need: 'normal' });
  await eventually(() => gaveUp.length === 1);
  resolve({});
  assert.match(gaveUp[0], /still running 0\.18 s later/);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { timingOf } from './lease.ts';
import type { HoldEvent } from './role-hold-state.ts';
import { lookAgainMs, newHold, steadyHold, stepHold } from './role-hold-step.ts';

const KEY = { id: 'B', attempt: undefined, modRevision: '99', leaseMs: 10_000 };

/** A hold with a lease of 10 seconds, whose effects are the test's words. */
function roleHold(isCalm = false) {
  let it = newHold({ timing: timingOf(10), slack: 1 }, { startMs: 15_000, stopMs: 5_000, isCalm });
  const at = (nowMs: number, event: HoldEvent = { kind: 'time' }) => {
    const [next, ...actions] = stepHold(it, event, nowMs);
    it = next;
    return actions;
  };
  return {
    at,
    /** As it was sent this long ago. */
    beat: (nowMs: number, ageMs = 10) =>
      at(nowMs, { kind: 'answer', isWritten: true, mod: `at ${nowMs}`, sentMs: nowMs - ageMs }),
    state: () => it.state,
    steady: () => steadyHold(it),
    /** The lease that the last beat said. */
    toldMs: () => it.terms.toldMs,
    lookMs: (nowMs: number) => lookAgainMs(it, nowMs),
    hold() {
      at(0, { kind: 'take' });
      return at(10, { kind: 'taken', fence: '7', sentMs: 0 });
    },
  };
}

test('a role starts with its key, unless the answer to its creation was late', () => {
  const { hold, state } = roleHold();
  assert.deepEqual(hold(), [
    { kind: 'prove', fence: '7', endsMs: 9_000 },
    { kind: 'start', fence: '7', leaseMs: 10_000 },
  ]);
  assert.equal(state(), 'holding');
  const late = roleHold();
  late.at(0, { kind: 'take' });
  const actions = late.at(7_000, { kind: 'taken', fence: '7', sentMs: 0 });
  assert.deepEqual([actions, late.state()], [[{ kind: 'release', fence: '7' }], 'idle']);
});

test('the holder of a calm role sleeps until something is due, but not while a beat is under way', () => {
  const { at, hold, lookMs } = roleHold(true);
  hold();
  at(20, { kind: 'started' });
  at(30, { kind: 'health', health: true });
  assert.equal(lookMs(30), 2_010);
  at(2_010);
  assert.deepEqual(at(2_030), [{ kind: 'check', limitMs: 4_000 }]);
  assert.equal(lookMs(2_030), 2_280);
});

test('one beat follows another, and one that was lost is repeated on what it wrote', () => {
  const { at, beat, hold, lookMs } = roleHold();
  hold();
  assert.equal(lookMs(1_900), 2_010);
  assert.deepEqual(at(2_010), [{ kind: 'beat', fence: '7', mod: '7' }]);
  assert.deepEqual(at(2_300), [], 'it waits for the answer');
  at(4_010, { kind: 'no-answer' });
  assert.deepEqual(at(4_510), [{ kind: 'beat', fence: '7', mod: '7' }]);
  const again = at(4_520, { kind: 'answer', isWritten: false, mod: '8', sentMs: 4_510 });
  assert.deepEqual(again, [{ kind: 'beat', fence: '7', mod: '8' }]);
  assert.deepEqual(beat(4_530), [{ kind: 'prove', fence: '7', endsMs: 4_520 + 9_000 }]);
});

test('a stop becomes shorter when the lease ends, and immediate once another node has the role', () => {
  const { at, hold, state } = roleHold();
  hold();
  at(20, { kind: 'started' });
  at(30, { kind: 'health', health: true });
  assert.deepEqual(at(6_000, { kind: 'resign', reason: 'the test says so' }).at(0), {
    ...{ kind: 'stop', why: 'order', deadlineMs: 5_000 },
  });
  assert.deepEqual(at(7_000), [{ kind: 'stop', why: 'late', deadlineMs: 2_000 }]);
  const key = { ...KEY, createRevision: '99' };
  assert.deepEqual(at(7_500, { kind: 'key', key, isOurs: false }), [
    { kind: 'stop', why: 'lost', deadlineMs: 0 },
  ]);
  assert.deepEqual(at(7_600, { kind: 'stopped', why: 'order', isGone: true }), [], 'the last stop counts');
  const [release] = at(7_700, { kind: 'stopped', why: 'lost', isGone: true });
  assert.ok(release?.kind === 'release' && release.cause?.end === 'given-back');
  assert.equal(state(), 'stopping');
  at(7_710, { kind: 'released' });
  assert.equal(state(), 'idle');
});

test('the key stays until nothing is left, also of a start that ended after the stop', () => {
  const { at, hold } = roleHold();
  hold();
  at(100, { kind: 'resign', reason: 'the test says so' });
  assert.deepEqual(at(200, { kind: 'stopped', why: 'order', isGone: true }), []);
  const again = [{ kind: 'stop', why: 'order', deadlineMs: 0 }];
  assert.deepEqual(at(300, { kind: 'started' }), again);
  assert.deepEqual(at(310, { kind: 'stopped', why: 'order', isGone: false }), []);
  assert.deepEqual(at(560), again);
  assert.equal(at(570, { kind: 'stopped', why: 'order', isGone: true })[0]?.kind, 'release');
});

test('a role counts as failed after three checks, and not while it may still be starting', () => {
  const { at, beat, hold } = roleHold();
  hold();
  assert.deepEqual(at(1_000, { kind: 'started' }), [{ kind: 'check', limitMs: 4_000 }]);
  const stops: number[] = [];
  for (let nowMs = 1_000; nowMs <= 21_000; nowMs += 2_000) {
    beat(nowMs);
    const actions = at(nowMs, { kind: 'health', health: 'it is sick' });
    if (actions.some(({ kind }) => kind === 'stop')) stops.push(nowMs);
  }
  assert.deepEqual(stops, [17_000]);
});

test('a shorter lease holds at once, and the key says it once all earlier promises are over', () => {
  const { at, beat, hold, toldMs } = roleHold();
  hold();
  at(100, { kind: 'pace', pace: { timing: timingOf(4), slack: 1 } });
  at(2_010);
  assert.deepEqual(beat(2_020), [
    { kind: 'prove', fence: '7', endsMs: 2_010 + 3_600 },
    { kind: 'guard', leaseMs: 4_000 },
  ]);
  assert.deepEqual(at(3_000), [], 'the agent is not watched as closely yet');
  assert.equal(at(3_100, { kind: 'guarded', leaseMs: 4_000 })[0]?.kind, 'beat');
  const said: number[] = [];
  for (let nowMs = 3_200; nowMs < 13_000; nowMs += 800) {
    beat(nowMs, 0);
    at(nowMs + 800);
    said.push(toldMs());
  }
  const shorterAt = 3_200 + 800 * (said.indexOf(4_000) + 1);
  assert.ok(shorterAt >= 2_010 + 9_000 && shorterAt < 2_010 + 9_800, `at ${shorterAt} ms`);
});

const LEFT = { fence: '7', mod: '7', provenMs: 0, leaseMs: 10_000 };

test('only a role that works is handed over, and its key is left alone afterwards', () => {
  const { at, hold, steady } = roleHold();
  hold();
  assert.equal(steady(), undefined);
  at(20, { kind: 'started' });
  at(30, { kind: 'health', health: true });
  assert.deepEqual(steady(), LEFT);
  at(40, { kind: 'handed-over' });
  assert.deepEqual(at(20_000, { kind: 'key', key: { ...KEY, createRevision: '7' }, isOurs: true }), []);
});

test('a resumed role beats at once, and has the lease of before the restart', () => {
  const { at } = roleHold();
  at(0, { kind: 'pace', pace: { timing: timingOf(30), slack: 1 } });
  assert.deepEqual(at(6_900, { kind: 'resume', ...LEFT }), [
    { kind: 'prove', fence: '7', endsMs: 9_000 },
    { kind: 'start', fence: '7', leaseMs: 10_000, isResumed: true },
    { kind: 'beat', fence: '7', mod: '7' },
  ]);
});

test('a role that is resumed too late stops within the rest of its lease', () => {
  assert.deepEqual(roleHold().at(7_000, { kind: 'resume', ...LEFT }), [
    { kind: 'stop', why: 'late', deadlineMs: 2_000 },
  ]);
});

test('the longer lease for a restart counts once etcd has it', () => {
  const { at, beat, hold, steady } = roleHold();
  hold();
  at(20, { kind: 'started' });
  assert.deepEqual(at(30, { kind: 'prolong', leaseMs: 30_000 }), [{ kind: 'beat', fence: '7', mod: '7' }]);
  assert.equal(steady(), undefined);
  beat(40);
  assert.deepEqual(steady(), { fence: '7', mod: 'at 40', provenMs: 30, leaseMs: 30_000 });
});

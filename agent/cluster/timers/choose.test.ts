import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compareSteps, leaseFor, sameEtcd, stepOf, steps } from '../../base/config/steps.ts';
import { lateOf, type Need, nextNeed, wordsFor } from './choose.ts';
import { butForOne, majorityMs, quantile } from './measure.ts';

const of = (late: number, before?: Need, nowMs = 0) => nextNeed(before, late, nowMs);

test('a slower machine needs a slower step, and one without measurements the normal one', () => {
  const needs = [5, 160, 161, 400, 401, 2_000, 2_001, 60_000].map((late) => of(late).step);
  assert.deepEqual(needs, ['fast', 'fast', 'normal', 'normal', 'slow', 'slow', 'slowest', 'slowest']);
  assert.equal(nextNeed(undefined, undefined, 0).step, 'normal');
});

test('a slower step is needed at once, a faster one after a minute of reserve', () => {
  let need: Need = of(1_500);
  assert.equal(need.step, 'slow');
  need = of(300, need, 0);
  assert.equal(need.step, 'slow', 'within the step, but without room');
  for (let nowMs = 0; nowMs < 60_000; nowMs += 5_000) {
    need = of(100, need, nowMs);
    assert.equal(need.step, 'slow', `${nowMs}`);
  }
  assert.equal(of(100, need, 60_000).step, 'normal', 'fast has no room at 100 ms');
  const broken = of(1_000, need, 55_000);
  assert.equal(broken.fasterSinceMs, undefined, 'one look that is late begins the minute again');
  assert.equal(of(5_000, need, 56_000).step, 'slowest');
});

test('a machine that has just started becomes fast as soon as it measures so, but only once', () => {
  const busy = of(120, nextNeed(undefined, undefined, 0));
  assert.equal(busy.step, 'normal', 'without room');
  const fast = of(20, busy, 5_000);
  assert.equal(fast.step, 'fast');
  assert.equal(of(20, of(300, fast, 10_000), 15_000).step, 'normal');
});

test('a machine near a limit does not change its step with each look', () => {
  let need: Need | undefined;
  let changes = 0;
  for (let look = 0; look < 1_000; look += 1) {
    const next = nextNeed(need, look % 2 === 0 ? 390 : 410, look * 5_000);
    if (need !== undefined && next.step !== need.step) changes += 1;
    need = next;
  }
  assert.equal(changes, 1);
});

test('each step is consistent: beats, elections and limits grow together', () => {
  for (const [at, step] of steps().entries()) {
    const faster = steps()[at - 1];
    assert.ok(step.electionMs >= 10 * step.heartbeatMs && step.electionMs <= 50_000, step.name);
    assert.ok(step.leaseSeconds * 1_000 >= 4 * step.electionMs, `${step.name}: a lease outlives elections`);
    if (step.lateMs !== Number.POSITIVE_INFINITY) {
      assert.ok(step.lateMs * 2 < step.electionMs, `${step.name}: no election for a late beat`);
      assert.ok(step.lateMs * 4 < step.leaseSeconds * 1_000, `${step.name}: a beat fits its lease`);
    }
    if (faster === undefined) continue;
    assert.ok(compareSteps(step.name, faster.name) > 0);
    for (const limit of ['callMs', 'answerMs', 'graceSeconds', 'slack'] as const) {
      assert.ok(step[limit] >= faster[limit], `${step.name}: ${limit}`);
    }
    assert.ok(step.leaseSeconds > faster.leaseSeconds && step.lateMs > faster.lateMs);
  }
  assert.ok(sameEtcd('fast', 'normal') && !sameEtcd('normal', 'slow'));
  assert.equal(stepOf('fast').leaseSeconds, 4);
});

test('a lease fits the slower of cluster and machine, and is no shorter than configured', () => {
  assert.equal(leaseFor('fast', 'fast', undefined), 4);
  assert.equal(leaseFor('fast', 'fast', 10), 10);
  assert.equal(leaseFor('fast', 'slow', undefined), 30, 'a node that is slow alone');
  assert.equal(leaseFor('slow', 'normal', 10), 30, 'too short a wish');
});

test('the reason names the largest cause, and the lateness is the sum of all', () => {
  const lateness = { diskMs: 310, schedulingMs: 20, networkMs: 5 };
  assert.equal(lateOf(lateness), 335);
  assert.equal(wordsFor(lateness), 'the disk takes 310 ms to sync');
  assert.match(wordsFor({ diskMs: 1, schedulingMs: 812.4 }), /wake up 812 ms late/);
  assert.equal(quantile([5, 1, 9], 0.95), 9);
  assert.equal(quantile([], 0.9), 0);
});

test('the network delay is that of the majority: one slow voter slows down no other', () => {
  assert.equal(majorityMs(2, [4_856, 3]), 3, 'three voters: the nearer one is enough');
  assert.equal(majorityMs(2, [4_856]), 4_856, 'the other is dead, and this one is needed');
  assert.equal(majorityMs(4, [900, 2, 1_200, 5]), 5);
  assert.equal(majorityMs(4, [900, 2, 1_200, 800]), 800, 'only one is near');
  assert.equal(majorityMs(3, [1, 700, 800]), 700, 'a fourth voter that is about to go');
  assert.equal(majorityMs(2, []), undefined);
});

test('one stall of a disk does not count, however few writes were measured, and two do', () => {
  assert.deepEqual([butForOne([786, 4]), butForOne([3, 786, 5, 900])], [4, 786]);
});

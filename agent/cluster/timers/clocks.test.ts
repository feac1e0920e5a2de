import assert from 'node:assert/strict';
import { test } from 'node:test';
import { agreesWith, conditionsFrom } from './clocks.ts';

const NOW = Date.parse('2026-12-20T03:00:00.250Z');
const TEN_MIN = 600_000;

test('a machine whose clock differs from most others reports both times', () => {
  const [found] = conditionsFrom([-250, TEN_MIN, TEN_MIN + 900], NOW);
  assert.equal(found?.code, 'clock.differs');
  assert.match(found.summary, /is behind the cluster's/);
  assert.equal(found.evidence, '2026-12-20T03:00:00Z here, 2026-12-20T03:10:00Z there');
  assert.match(conditionsFrom([-TEN_MIN], NOW)[0]?.summary ?? '', /is ahead of the cluster's/);
});

test('one other clock, or a difference of seconds, is not reported', () => {
  for (const seen of [[], [0, TEN_MIN], [0, 0, TEN_MIN], [5_000, 5_000]]) {
    assert.deepEqual(conditionsFrom(seen, NOW), []);
  }
});

test("the cluster's time is that of most voters, then the leader's, then the latest", () => {
  const agrees = (aheadMs: number[], leader?: number) =>
    agreesWith(aheadMs.map((ms, index) => ({ aheadMs: ms, leads: index === leader })));
  assert.equal(agrees([0, 2_000, TEN_MIN], 2), true);
  assert.equal(agrees([0, -TEN_MIN, -TEN_MIN], 0), false);
  assert.equal(agrees([0, TEN_MIN, -TEN_MIN], 0), true);
  assert.equal(agrees([0, TEN_MIN, -TEN_MIN], 2), false);
  assert.deepEqual([agrees([0, -TEN_MIN]), agrees([0, TEN_MIN])], [true, false]);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { coalesced } from './clock.ts';

test('periods of whole seconds end at the same moment, and deadlines stay', () => {
  assert.deepEqual(
    [600, 999, 1_400].map((nowMs) => nowMs + coalesced(2_000, nowMs)),
    [3_000, 3_000, 3_000],
  );
  assert.deepEqual(
    [0, 500, 2_150].map((ms) => coalesced(ms, 1_400)),
    [0, 500, 2_150],
  );
});

test('periods of five seconds and their multiples end together, and never late', () => {
  const ends = (ms: number) => [5_003, 6_200, 7_400, 8_100].map((nowMs) => nowMs + coalesced(ms, nowMs));
  assert.deepEqual(ends(5_000), [10_000, 10_000, 10_000, 13_000]);
  assert.deepEqual(ends(30_000), [35_000, 35_000, 35_000, 35_000]);
});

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

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { planHolder } from './plan.ts';

const IDLE = { isFirst: false, dueMs: undefined, takenMs: 0, committedMs: 0, hasNewCopies: false };

test('a holder takes what changed once it is due, and two generations are some time apart', () => {
  assert.deepEqual(planHolder(IDLE, 10_000), { act: 'wait', ms: 5_000 });
  assert.deepEqual(planHolder({ ...IDLE, dueMs: 10_020 }, 10_000), { act: 'wait', ms: 20 });
  assert.deepEqual(planHolder({ ...IDLE, dueMs: 10_020 }, 10_020), { act: 'take' });
  assert.deepEqual(planHolder({ ...IDLE, dueMs: 9_000, takenMs: 9_850 }, 10_000), { act: 'wait', ms: 50 });
  assert.deepEqual(planHolder({ ...IDLE, isFirst: true, takenMs: 9_950 }, 10_000), { act: 'take' });
});

test('copies that caught up are recorded after a second without a generation', () => {
  const more = { ...IDLE, committedMs: 10_000, hasNewCopies: true };
  assert.deepEqual(planHolder(more, 10_400), { act: 'wait', ms: 600 });
  assert.deepEqual(planHolder(more, 11_000), { act: 'record' });
  assert.deepEqual(planHolder({ ...more, dueMs: 11_000 }, 11_000), { act: 'take' });
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createOverdue } from './overdue.ts';

test('only the next holder prepares, and only when two beats are missing', (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const called = t.mock.fn();
  const overdue = createOverdue(called);
  const silence = (ms) => {
    overdue.see({ leaseMs: 4_000 });
    t.mock.timers.tick(ms);
    return called.mock.callCount();
  };
  assert.equal(silence(3_000), 0);
  overdue.setNext(true);
  assert.deepEqual([silence(800), silence(1_500), silence(1_600)], [0, 0, 1]);
});

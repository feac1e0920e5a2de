import assert from 'node:assert/strict';
import { test } from 'node:test';
import { cancelledByNodes } from './unlaunched.ts';

/** Whether job 7, which its node cancelled at 100 s, is submitted again. @param ends state and second */
function isSubmitted(...ends: (readonly [string, number])[]): boolean {
  const log = ends.map(([state, endedAt]) => ({ job: '7', name: '7', state, endedAt }));
  return cancelledByNodes([['7', 20_000]], log, 120_000).length > 0;
}

test('a job that its node has cancelled is submitted again, also when SLURM had requeued it', () => {
  assert.equal(isSubmitted(['CANCELLED', 100]), true);
  assert.equal(isSubmitted(['NODE_FAIL', 90], ['CANCELLED', 100]), true);
});

test('a job that its user has cancelled, before or long after, stays cancelled', () => {
  assert.equal(isSubmitted(['CANCELLED', 95]), false);
  assert.equal(isSubmitted(['CANCELLED', 99], ['CANCELLED', 100]), false);
  assert.equal(isSubmitted(['CANCELLED', 160]), false);
});

test('a job that is still in the queue, or has run, is left alone', () => {
  assert.equal(isSubmitted(), false);
  assert.equal(isSubmitted(['COMPLETED', 100]), false);
});

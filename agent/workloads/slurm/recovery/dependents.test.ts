import assert from 'node:assert/strict';
import { test } from 'node:test';
import { redirected } from './dependents.ts';

test('each kind of dependency follows a new number, also one that the cancel has fulfilled', () => {
  const job = { was: '17', now: '90' };
  assert.equal(
    redirected('afterok:17:171', 'afterok:17(failed),afterok:171(unfulfilled)', job),
    'afterok:171,afterok:90',
  );
  assert.equal(redirected('afterany:17,singleton', 'singleton(unfulfilled)', job), 'singleton,afterany:90');
  assert.equal(redirected('after:17+5?afternotok:3', '(null)', job), 'after:90+5');
  assert.equal(redirected('17', '(null)', job), 'afterany:90');
  assert.equal(redirected('afterok:17_2', 'afterok:17_2(failed)', job), 'afterok:90_2');
  assert.equal(redirected('afterok:171', 'afterok:171(unfulfilled)', job), undefined);
});

test('a job that waits for a whole array also waits for the one task with a new number', () => {
  const task = { was: '15_2', now: '90' };
  assert.equal(redirected('afterany:15', 'afterany:15_*(unfulfilled)', task), 'afterany:15_*,afterany:90');
  assert.equal(
    redirected('afterok:15', 'afterok:15_*(failed)', task, ['15_2', '15_3']),
    'afterok:15_3,afterok:90',
  );
  assert.equal(
    redirected('afterok:15_2:15_21', 'afterok:15_2(failed),afterok:15_21(unfulfilled)', task),
    'afterok:15_21,afterok:90_2',
  );
  assert.equal(redirected('afterok:15_3', 'afterok:15_3(unfulfilled)', task), undefined);
});

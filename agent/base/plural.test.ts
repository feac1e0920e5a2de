import assert from 'node:assert/strict';
import { test } from 'node:test';
import { count } from './plural.ts';

test('a noun is singular after 1 and plural after every other number', () => {
  assert.deepEqual(
    [0, 1, 3].map((n) => count(n, 'voter')),
    ['0 voters', '1 voter', '3 voters'],
  );
});

test('an irregular plural is used as given', () => {
  assert.equal(count(1, 'entry', 'entries'), '1 entry');
  assert.equal(count(2, 'entry', 'entries'), '2 entries');
});

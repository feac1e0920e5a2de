import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Submission } from '../submission.ts';
import { renumbered } from './resubmit.ts';

const FIRST: Submission = {
  ...{ owner: { user: 7, group: 7 }, name: 'x', umask: '022', environment: [], args: [], hasBegin: false },
  ...{ parts: [['-n1'], ['-n2']], script: Buffer.from('#!/bin/sh\nwork\n') },
  ...{ array: undefined, comment: undefined, dependency: undefined },
};
const NOT_RUN = { was: '9', numbers: [], tasks: [], isCancelled: false };

test('a job with a new number names the old one, and waits for the new numbers of others', () => {
  const first = { ...FIRST, comment: 'nightly', dependency: 'afterok:7:8_7?after:7+8' };
  assert.deepEqual(renumbered(first, { ...NOT_RUN, numbers: [['7', '10007']] }).parts, [
    ['-n1', '--comment=nightly; was job 9', '--dependency=afterok:10007:8_7?after:10007+8', '--begin=now+3'],
    ['-n2'],
  ]);
});

test("only unfinished tasks of a lost array run again, and not before their user's own time", () => {
  const array = { ...FIRST, parts: [[]], array: '1-4%2', hasBegin: true };
  const { parts, script } = renumbered(array, { ...NOT_RUN, tasks: [2], exit: 0 });
  assert.deepEqual([parts, script], [[['--comment=was job 9', '--array=1,3-4%2']], FIRST.script]);
});

test('a job that has ended or was cancelled does not run its script again', () => {
  const array = { ...FIRST, array: '1-2' };
  const scripts = [
    renumbered(FIRST, { ...NOT_RUN, exit: 3 }),
    renumbered(array, { ...NOT_RUN, tasks: [1, 2], exit: 3 }),
    renumbered(array, { ...NOT_RUN, exit: 3, isCancelled: true }),
  ].map(({ script }) => String(script));
  assert.deepEqual(new Set(scripts), new Set(['#!/bin/sh\nexit 3\n']));
});

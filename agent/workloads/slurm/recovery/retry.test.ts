import assert from 'node:assert/strict';
import { test } from 'node:test';
import { insisting } from './retry.ts';

/** A slurmctld that gives these answers, one for each command. */
function hold(...answers: (string | undefined)[]) {
  const heard: string[] = [];
  const ask = async (...argv: string[]) => answers[heard.push(argv[1] ?? '') - 1];
  return { heard, said: insisting(ask, new AbortController().signal)('scontrol', 'hold', '17') };
}

test('a command that a busy slurmctld has missed is sent again', async () => {
  const { heard, said } = hold(undefined, 'UP', 'held');
  assert.equal(await said, 'held');
  assert.deepEqual(heard, ['hold', 'ping', 'hold']);
});

test('a command that slurmctld refuses twice is given up', async () => {
  assert.equal(await hold(undefined, 'UP', undefined, 'UP').said, undefined);
});

test('a command that is lost twice is an error, so that the recovery is repeated', async () => {
  await assert.rejects(hold(undefined, 'UP').said, { code: 'program.failed' });
});

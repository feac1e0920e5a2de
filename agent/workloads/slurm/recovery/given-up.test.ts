import assert from 'node:assert/strict';
import { test } from 'node:test';
import { givenUpIn } from './given-up.ts';

/** As slurmd 24.11.5 logs them. */
const unconfirmed = (job: number) => `error: Could not confirm batch launch for job ${job}, aborting request`;
const cancelled = (job: number) => `Could not launch job ${job} and not able to requeue it, cancelling job`;
const launched = (job: number) => `Launching batch job ${job} for UID 20001`;

/** A line each second; asked at 60 s. */
const answer = (...lines: string[]) =>
  givenUpIn(
    lines.map((text, at) => ({ text, atMs: at * 1_000 })),
    60_000,
  );

test('a node tells of a job that it has cancelled for a launch that it could not confirm', () => {
  assert.deepEqual(answer(unconfirmed(7), unconfirmed(8), cancelled(7)), [['7', 58_000]]);
});

test('a job that a node has cancelled for another reason, or has run, is not among them', () => {
  assert.deepEqual(answer(cancelled(7), launched(8), unconfirmed(8), cancelled(8)), []);
});

test('the lines of SLURM 25.11, which names a job by JobId and SLUID, mean the same', () => {
  const lines = [unconfirmed(7), cancelled(7), launched(8), unconfirmed(8), cancelled(8)];
  for (const name of ['JobId=$1', 'JobId=$1 SLUID=s5K1KKYAYG5D00'])
    assert.deepEqual(answer(...lines.map((line) => line.replace(/job (\d+)/, name))), [['7', 59_000]]);
});

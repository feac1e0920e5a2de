import assert from 'node:assert/strict';
import { test } from 'node:test';
import { saidIn } from './journal.ts';

test("a daemon's line is read without the name or the time that SLURM puts before it", () => {
  for (const start of ['slurmd-node2: ', '[2026-04-23T10:15:00.123] ', '']) {
    assert.deepEqual(saidIn(`1798259193.5 node2 slurmd[331]: ${start}error: Launching batch job 7\n`), [
      { atMs: 1798259193500, text: 'error: Launching batch job 7' },
    ]);
  }
});

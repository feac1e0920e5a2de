import assert from 'node:assert/strict';
import { test } from 'node:test';
import { entriesIn } from '../journal.ts';
import { runsIn } from './runs.ts';

const journal = (user: number, ...texts: readonly unknown[]) =>
  entriesIn(
    texts
      .map((MESSAGE, at) =>
        JSON.stringify({
          MESSAGE,
          _COMM: 'slurmstepd',
          _UID: `${user}`,
          __REALTIME_TIMESTAMP: `${at + 1}000000`,
        }),
      )
      .reverse()
      .join('\n'),
  );

test("a node's journal tells the last run of each job, its exit code, and which task it was", () => {
  const ofSlurm = journal(
    0,
    'slurmd-node2: Launching batch job 7 for UID 20001',
    [0xd0, 0x20, ...Buffer.from('kuU[331]: [7.batch] job 7 completed with slurm_rc = 0, job_rc = 768')],
    'Launching batch JobId=8 SLUID=s8K1 for UID 20001',
    'JobId=8 SLUID=s8K1 completed with slurm_rc = 0, job_rc = 9',
    'job 9 abort completed',
    'job 10 completed with slurm_rc = 0, job_rc = 0',
    'Launching batch job 10 for UID 20001',
    'error: open job 11 completed with slurm_rc = 0, job_rc = 0',
    null,
  );
  assert.deepEqual(runsIn(ofSlurm, journal(20001, '7 5_2', '7 5_3', '99 5_4'), 10_000), [
    { job: '7', beganMs: 9_000, endedMs: 8_000, exit: 3, task: { name: '5_2', user: 20001 } },
    { job: '8', beganMs: 7_000, endedMs: 6_000, exit: 137 },
    { job: '9', endedMs: 5_000 },
    { job: '10', beganMs: 3_000 },
  ]);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { endedBySlurm } from './orphan-jobs.ts';

/** As slurmctld 24.11.5 logs them. */
const MET = { text: 'error: Registered PENDING JobId=81 StepId=81.batch on node node2' };
const EXITED = { text: '_job_complete: JobId=81 WEXITSTATUS 0' };

test('a job that SLURM has met on a node and ended runs again', () => {
  assert.equal(endedBySlurm('81', [MET]), true);
  assert.equal(endedBySlurm('8', [MET]), false);
});

test('a job that had exited when SLURM met it does not run again', () => {
  assert.equal(endedBySlurm('81', [MET, EXITED]), false);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { cancelledByNodes, neverBegun } from './unlaunched.ts';

/** As slurmctld 24.11.5 logs them. */
const refused = (job: number) =>
  `slurmctld: _slurm_rpc_requeue: Requeue of JobId=${job} returned an error: Requested operation is presently disabled`;
const cancelled = (job: number, user = 0) =>
  `slurmctld: _slurm_rpc_kill_job: REQUEST_KILL_JOB JobId=${job} uid ${user}`;

test('a node has cancelled a job when root did so right after a refused requeue', () => {
  assert.deepEqual([...cancelledByNodes([refused(7), cancelled(7), cancelled(7), refused(8)])], ['7']);
});

test('a job that its user or an operator has cancelled stays cancelled', () => {
  const said = [
    ...[cancelled(7)],
    ...[refused(8), cancelled(8, 20001), cancelled(8)],
    ...[cancelled(9), refused(9), cancelled(9)],
  ];
  assert.deepEqual([...cancelledByNodes(said)], []);
});

test('a comment that quotes such a line proves nothing', () => {
  const quoted = `slurmctld: _update_job: setting comment to ${refused(7)} for JobId=8`;
  assert.deepEqual([...cancelledByNodes([quoted, cancelled(7)])], []);
});

test('a job that had ended under the former controller is not submitted again', () => {
  const log = '7 CANCELLED,8 NODE_FAIL,8 CANCELLED,9 CANCELLED,9 CANCELLED,10 COMPLETED,11 CANCELLED'
    .split(',')
    .map((end) => end.split(' '))
    .map(([job = '', state = '']) => ({ job, name: job, state, endedAt: 0 }));
  const found = neverBegun(new Set(['7', '8', '9', '10']), log);
  assert.deepEqual(
    found.map(({ job }) => job),
    ['7', '8'],
  );
});

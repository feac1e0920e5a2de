import assert from 'node:assert/strict';
import { test } from 'node:test';
import { cancelledMeanwhile } from './cancels.ts';
import { queuedIn } from './plan.ts';

test('a job that its user or root cancelled before it was back stays cancelled', () => {
  const names = ['7', '8', '9', '10', '11_1', '11_2', '12_1', '12_2'];
  const queue = queuedIn(
    names.map((name) => `${name}|1|${name.split('_')[0]}|PENDING|500|(null)|`).join('\n'),
  );
  const said = ['500 7 9', '0 8 9', '501 9 9', '500 10 10', '500 11 9', '500 12_2 9'].map((words) => {
    const [user, job, signal] = words.split(' ');
    return {
      text: `_slurm_rpc_kill_job: job_str_signal() uid=${user} JobId=${job} sig=${signal} returned: Invalid job id specified`,
    };
  });
  assert.deepEqual(
    cancelledMeanwhile(queue, said).map(({ name }) => name),
    ['7', '8', '11_1', '11_2', '12_2'],
  );
});

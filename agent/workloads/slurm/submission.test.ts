import assert from 'node:assert/strict';
import { test } from 'node:test';
import { environmentAgain, partIn } from './submission.ts';
import { environmentFile } from './testing/environment-file.ts';

test('a job is resubmitted with the options of its user', () => {
  const said =
    'array_inx=1-3%252&comment=hi&cpus_per_task=2&dependency=afterany%3A4&group_id=20001&min_mem_per_node=100' +
    '&name=my%20job%2B%C3%A9%25&nice=2147483653&num_tasks=2&priority=0&requeue=1&std_out=%2Fhome%2Falice%2Fout%20%25j' +
    '&time_limit=10&user_id=20001&work_dir=%2Fhome%2Falice&min_nodes=1&max_nodes=2&argument=a&argument=b%20c%26d';
  const found = partIn(
    environmentFile('HOME=/home/alice', 'SLURM_UMASK=0002', `CLUSTEROS_SUBMISSION=${said}`, 'A=b\nc'),
  );
  assert.deepEqual(found, {
    options: [
      '--array=1-3%2',
      '--comment=hi',
      '--cpus-per-task=2',
      '--dependency=afterany:4',
      '--mem=100M',
      '--job-name=my job+é%',
      '--nice=5',
      '--ntasks=2',
      '--hold',
      '--requeue',
      '--output=/home/alice/out %j',
      '--time=10',
      '--chdir=/home/alice',
      '--nodes=1-2',
    ],
    args: ['a', 'b c&d'],
    owner: { user: 20001, group: 20001 },
    name: 'my job+é%',
    offset: undefined,
    comment: 'hi',
    dependency: 'afterany:4',
    hasBegin: false,
    array: '1-3%2',
    umask: '0002',
    environment: ['HOME=/home/alice', 'SLURM_UMASK=0002', 'A=b\nc'],
  });
});

test('a job that asked for graphics cards asks for them again', () => {
  const optionsOf = (said: string) => partIn(environmentFile(`CLUSTEROS_SUBMISSION=${said}`))?.options;
  assert.deepEqual(optionsOf('tres_per_job=gres%2Fgpu%3A2&cpus_per_tres=gres%2Fgpu%3A4'), [
    '--gpus=2',
    '--cpus-per-gpu=4',
  ]);
  assert.deepEqual(optionsOf('tres_per_node=gres%2Fgpu%3A1&mem_per_tres=gres%2Fgpu%3A20'), [
    '--gres=gpu:1',
    '--mem-per-gpu=20M',
  ]);
  assert.deepEqual(optionsOf('cpus_per_task=2&tres_per_task=cpu%3D2%2Cgres%2Fgpu%3D1'), [
    '--cpus-per-task=2',
    '--tres-per-task=gres/gpu=1',
  ]);
});

test('a job accepted by another plugin is marked: its options are unknown', () => {
  assert.equal(partIn(environmentFile('HOME=/root')), undefined);
  assert.equal(partIn(Buffer.alloc(0)), undefined);
});

test('a job is resubmitted with its own variables, and finds the controller by its address', () => {
  const own = ['PATH=/opt/bin', 'SLURM_SUBMIT_DIR=/home/alice/a=b'];
  const file = environmentFile(...own, 'SLURM_CONF=/gone', 'SBATCH_WAIT=1', 'CLUSTEROS_SUBMISSION=user_id=1');
  assert.deepEqual(environmentAgain(partIn(file) ?? assert.fail(), { controller: '10.42.0.1', token: 't' }), [
    ...own,
    'SLURM_CONF_SERVER=10.42.0.1',
    'CLUSTEROS_SUBMISSION=from=/home/alice/a=b',
    'SLURM_CLUSTEROS_AGAIN=t',
  ]);
});

test('a resubmitted job sends the mail that its user asked for', () => {
  const optionsOf = (bits) => partIn(environmentFile(`CLUSTEROS_SUBMISSION=mail_type=${bits}`)).options;
  assert.deepEqual(optionsOf(6), ['--mail-type=END,FAIL']);
  assert.deepEqual(optionsOf(1057), ['--mail-type=BEGIN,TIME_LIMIT_90,INVALID_DEPEND']);
  assert.deepEqual(optionsOf(0), []);
});

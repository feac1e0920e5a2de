import assert from 'node:assert/strict';
import { test } from 'node:test';
import { endedIn } from './ended.ts';
import { dealtWith, planRepair, queuedIn } from './plan.ts';
import { tasksLeft } from './tasks.ts';

/** Seconds since the epoch. */
const TAKEN = Date.parse('2026-12-18T15:00:00Z') / 1000;

/** A line of jobcomp/filetxt, 24.11.5. */
function line(job: number, state: string, end: string, array = ''): string {
  return (
    `JobId=${job} UserId=alice(20001) GroupId=alice(20001) Name=my job JobState=${state} Partition=all ` +
    `TimeLimit=10 StartTime=2026-12-18T14:59:00 EndTime=${end} NodeList=node2 ${array}DerivedExitCode=0:0 ExitCode=0:0 \n`
  );
}

const NOBODY = { running: new Set<string>(), ended: new Set<string>() };
const scriptOf = (job: string) => ({ job, folder: `/aside/job.${job}` });

test('a job that the saved state does not know is submitted again, unless it has ended', () => {
  const log = endedIn(line(11, 'COMPLETED', '2026-12-18T14:59:59'));
  const { lost, ended } = planRepair(
    queuedIn('9|9|PENDING|(null)\n'),
    ['9', '10', '11'].map(scriptOf),
    log,
    NOBODY,
    TAKEN,
  );
  assert.deepEqual(
    lost.map(({ job }) => job),
    ['10'],
  );
  assert.deepEqual(ended, []);
});

test('a job that ended after the last save is ended in the queue, and does not run again', () => {
  const log = endedIn(
    line(7, 'COMPLETED', '2026-12-18T14:30:00') +
      line(8, 'FAILED', '2026-12-18T14:59:58') +
      line(21, 'COMPLETED', '2026-12-18T14:59:57', 'ArrayJobId=20 ArrayTaskId=3 '),
  );
  const queue = queuedIn(
    '7|7|PENDING|(null)\n8|8|PENDING|(null)\n20_[4-9]|20|PENDING|(null)\n20_3|20|PENDING|(null)\n',
  );
  const { ended } = planRepair(queue, [], log, NOBODY, TAKEN);
  // 7 ended long before: its user has queued it again since.
  assert.deepEqual(
    ended.map(({ name, state }) => `${name} ${state}`),
    ['8 FAILED', '20_3 COMPLETED'],
  );
});

test('a job that went back to the queue just before the crash stays in it', () => {
  const log = endedIn(
    line(7, 'PENDING', '2026-12-18T14:59:58') + line(8, 'NODE_FAIL', '2026-12-18T14:59:58'),
  );
  const seen = { running: new Set<string>(), ended: new Set(['7']) };
  const queue = queuedIn('7|7|PENDING|(null)\n8|8|PENDING|(null)\n');
  assert.deepEqual(planRepair(queue, [], log, seen, TAKEN).ended, []);
});

test('a job that was lost with its node is not submitted again', () => {
  const log = endedIn(line(7, 'NODE_FAIL', '2026-12-18T14:58:00'));
  assert.deepEqual(planRepair([], [scriptOf('7')], log, NOBODY, TAKEN).lost, []);
});

test('a job whose end only a node has seen does not run again, nor is it submitted again', () => {
  const seen = { running: new Set<string>(), ended: new Set(['8', '10', '99']) };
  const { ended, lost } = planRepair(
    queuedIn('8|8|PENDING|(null)\n'),
    ['8', '10'].map(scriptOf),
    [],
    seen,
    TAKEN,
  );
  assert.deepEqual(
    ended.map(({ name, state }) => `${name} ${state}`),
    ['8 ENDED'],
  );
  assert.deepEqual(lost, []);
});

test('a running job that the queue has as pending is not started twice', () => {
  const seen = { running: new Set(['8', '9', '10']), ended: new Set<string>() };
  const queue = queuedIn('8|8|PENDING|(null)\n9|9|RUNNING|(null)\n');
  const { ended, lost, strays } = planRepair(queue, ['8', '9', '10'].map(scriptOf), [], seen, TAKEN);
  assert.deepEqual([ended, lost], [[], []]);
  assert.deepEqual([strays.held.map(({ name }) => name), strays.lost.map(({ job }) => job)], [['8'], ['10']]);
});

test('only unfinished tasks of a lost array run again', () => {
  const log = endedIn(line(31, 'COMPLETED', '2026-12-18T14:59:57', 'ArrayJobId=30 ArrayTaskId=2 '));
  const [lost] = planRepair([], [scriptOf('30')], log, NOBODY, TAKEN).lost;
  assert.deepEqual([...(lost?.endedTasks ?? [])], [2]);
  assert.equal(tasksLeft('1-5,9%2', new Set([2, 3])), '1,4-5,9%2');
  assert.equal(tasksLeft('0-6:3', new Set([3])), '0,6');
  assert.equal(tasksLeft('1-2', new Set([1, 2])), undefined);
  assert.equal(tasksLeft('1-2%1', new Set()), '1-2%1');
});

test('a record of a submission that was lost itself does not keep a job from running', () => {
  const records = [
    { was: '7', at: '', now: '10007' },
    { was: '8', at: '', now: '10008' },
    { was: '9', at: '', now: '10009' },
    { was: '10', at: '', now: '10010' },
    { was: '11', at: '', reason: 'a heterogeneous job' },
  ];
  const log = endedIn(line(10009, 'COMPLETED', '2026-12-18T14:59:59'));
  const done = dealtWith(records, queuedIn('10007|10007|PENDING|(null)\n'), [scriptOf('10008')], log, NOBODY);
  assert.deepEqual([...done], ['7', '8', '9', '11']);
});

test('a truncated log line is not a finished job', () => {
  const whole = line(1, 'COMPLETED', '2026-12-18T14:59:58');
  const log = endedIn(whole + line(2, 'COMPLETED', '2026-12-18T14:59:59').slice(0, -40));
  assert.deepEqual(
    log.map(({ job }) => job),
    ['1'],
  );
});

test("the name and the folder of a job are not read as fields of SLURM's log", () => {
  const fields =
    'JobId=3 EndTime=2001-01-01T00:00:00 ArrayJobId=5 ArrayTaskId=1 DerivedExitCode=0:0 ExitCode=0:0';
  for (const array of ['', 'ArrayJobId=30 ArrayTaskId=2 ']) {
    const plain = line(31, 'COMPLETED', '2026-12-18T14:59:57', array);
    const odd = plain
      .replace('my job', `lr=0.1\u2028 ${fields}`)
      .replace('node2', `node2 WorkDir=/tmp/a JobState=PENDING ${fields} EligibleTime=unknown`);
    assert.deepEqual(endedIn(odd), endedIn(plain));
    assert.equal(endedIn(odd)[0].name, array === '' ? '31' : '30_2');
  }
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { endedIn } from './ended.ts';
import type { OnNodes, SeenRun } from './nodes.ts';
import { pastOf, planRepair, queuedIn, STRAY } from './plan.ts';
import { tasksLeft } from './tasks.ts';

/** Seconds since the epoch. */
const TAKEN = Date.parse('2026-12-18T15:00:00Z') / 1000;

/** A line of jobcomp/filetxt, 24.11.5. */
function line(job: number, state: string, end: string, array = '', exit = '0:0'): string {
  return (
    `JobId=${job} UserId=alice(20001) GroupId=alice(20001) Name=my job JobState=${state} Partition=all ` +
    `TimeLimit=10 StartTime=2026-12-18T14:59:00 EndTime=${end} NodeList=node2 ${array}DerivedExitCode=0:0 ExitCode=${exit} \n`
  );
}

interface Seen {
  readonly running?: readonly string[];
  readonly ended?: readonly string[];
  readonly unreported?: readonly string[];
  readonly runs?: readonly SeenRun[];
  readonly logged?: string;
}

function nodes({ running, ended, unreported, runs = [], logged = '' }: Seen = {}): OnNodes {
  return {
    ...{ running: new Set(running), ended: new Set(ended), unreported: new Set(unreported) },
    ...{ runs: new Map(runs.map((run) => [run.job, run])), logged: endedIn(logged), keepReceipts: [] },
  };
}

/** Of user 7. */
const run = (job: number, exit?: number, task?: string, user = 7): SeenRun => ({
  ...{ job: `${job}`, beganAt: TAKEN - 4, endedAt: TAKEN - 1, exit },
  task: task === undefined ? undefined : { name: task, user },
});

/** @param queue for each job: name, number, state, and the administrator's comment */
function plan(queue: readonly string[], log: string, seen?: Seen) {
  const lines = queue.map((it) => {
    const [name = '', job, state, ...comment] = it.split(' ');
    return `${name}|${job}|${name.includes('_') ? name.split('_')[0] : job}|${state}|7|${comment.join(' ')}|`;
  });
  const { ended, strays, released } = planRepair(
    queuedIn(lines.join('\n')),
    endedIn(log),
    nodes(seen),
    TAKEN,
  );
  return [
    ...ended.map(([{ name }, { state, exit = '-' }]) => `${name} ${state} ${exit}`),
    ...strays.map(([{ name }, number]) => `${name} is on a node as ${number}`),
    ...released.map(({ name }) => `${name} is released`),
  ];
}

test('a job that ended after the last save ends in the queue as it did', () => {
  const log =
    line(7, 'COMPLETED', '2026-12-18T14:30:00') +
    line(8, 'FAILED', '2026-12-18T14:59:58', '', '3:0') +
    line(9, 'TIMEOUT', '2026-12-18T14:59:58') +
    line(10, 'CANCELLED', '2026-12-18T14:59:58', '', '0:15') +
    line(21, 'COMPLETED', '2026-12-18T14:59:57', 'ArrayJobId=20 ArrayTaskId=3 ');
  const queue = [
    '7 7 PENDING',
    '8 8 RUNNING',
    '9 9 RUNNING',
    '10 10 PENDING',
    '20_3 20 PENDING',
    '20_4 20 PENDING',
  ];
  // 7 ended long before: its user has queued it again since.
  assert.deepEqual(plan(queue, log), ['8 FAILED 3', '9 TIMEOUT 1', '10 CANCELLED -', '20_3 COMPLETED 0']);
});

test('a cancel that only the former controller has logged counts, also for a whole array', () => {
  const logged = line(8, 'CANCELLED', '2026-12-18T15:00:02') + line(20, 'CANCELLED', '2026-12-18T15:00:02');
  assert.deepEqual(plan(['8 8 PENDING', '20_1 20 PENDING', '20_2 20 PENDING'], '', { logged }), [
    '8 CANCELLED -',
    '20_1 CANCELLED -',
    '20_2 CANCELLED -',
  ]);
});

test('a job that went back to the queue just before the crash stays in it', () => {
  const log = [7, 8, 9].map((job) => line(job, job === 8 ? 'NODE_FAIL' : 'PENDING', '2026-12-18T14:59:58'));
  const seen = { ended: ['7', '9'], runs: [run(9, 143)] };
  assert.deepEqual(plan(['7 7 PENDING', '8 8 PENDING', '9 9 PENDING'], log.join(''), seen), []);
});

test('the requeue of an interrupted recovery does not hide the end of a job', () => {
  const log = line(9, 'PENDING', '2026-12-18T15:00:10');
  assert.deepEqual(plan(['9 9 RUNNING'], log, { runs: [run(9, 0)] }), ['9 COMPLETED 0']);
});

test('a job whose end only a node has seen does not run again, unless SLURM has aborted it', () => {
  const queue = [
    '8 8 PENDING',
    '9 9 RUNNING',
    '10 10 PENDING',
    '11 11 PENDING',
    '12+0 12 PENDING',
    '12+1 13 PENDING',
  ];
  const seen = { ended: ['8', '9', '10', '11'], runs: [run(8, 0), run(9, 2), run(10), run(12, 0)] };
  // The agent on the node of 11 is an older one.
  assert.deepEqual(plan(queue, '', seen), ['8 COMPLETED 0', '9 FAILED 2', '11 ENDED -', '12 COMPLETED 0']);
});

test('a job on a node that the queue has as pending is not started twice', () => {
  const seen = { running: ['8', '9'], unreported: ['10', '11'], runs: [run(10, 0), run(11, 0)] };
  assert.deepEqual(plan(['8 8 PENDING', '9 9 RUNNING', '10 10 PENDING', '11 11 RUNNING'], '', seen), [
    '8 is on a node as 8',
    '10 is on a node as 10',
  ]);
});

test('tasks that began after the last save are known by the notes of their own user', () => {
  const queue = [1, 2, 3, 4].map((task) => `20_${task} 20 PENDING`);
  const runs = [
    run(21, 0, '20_1'),
    { job: '22', task: { name: '20_2', user: 7 } },
    run(23, 0, '20_3', 8),
    // A job that task 1 has submitted.
    run(24, 1, '20_1'),
    run(20, 0, '20_4'),
  ];
  assert.deepEqual(plan(queue, '', { runs, running: ['22'], ended: ['20', '21', '23', '24'] }), [
    '20_1 COMPLETED 0',
    '20_4 COMPLETED 0',
    '20_2 is on a node as 22',
  ]);
});

test('a job that an interrupted recovery has held is released when no node has it', () => {
  assert.deepEqual(plan([`8 8 PENDING ${STRAY}`, '9 9 PENDING'], '', { runs: [run(8)] }), ['8 is released']);
  assert.deepEqual(plan([`8 8 PENDING ${STRAY}`, '9 9 PENDING'], '', {}), ['8 is released']);
});

test('a held job that has just left its node is not launched at once after a second crash', () => {
  const seen = { ended: ['8', '9'], runs: [run(8, 0), run(9)] };
  assert.deepEqual(plan([`8 8 PENDING ${STRAY}`, `9 9 PENDING ${STRAY}`], '', seen), [
    '8 is on a node as 8',
    '9 is on a node as 9',
  ]);
});

test('of a job that the queue lacks only what has not ended is left to run', () => {
  const log = endedIn(
    line(31, 'COMPLETED', '2026-12-18T14:59:57', 'ArrayJobId=30 ArrayTaskId=2 ') +
      line(40, 'CANCELLED', '2026-12-18T14:59:57'),
  );
  const seen = nodes({ runs: [run(32, 4, '30_3'), run(50, 0)], running: ['60'] });
  const past = (job: string) => pastOf({ job, user: 7 }, log, seen);
  assert.deepEqual(past('30'), { exit: 4, tasks: [3, 2], isCancelled: false });
  assert.deepEqual(past('40'), { exit: 1, tasks: [], isCancelled: true });
  assert.deepEqual(past('50'), { exit: 0, tasks: [], isCancelled: false });
  assert.equal(past('60'), undefined);
  assert.deepEqual(past('3'), { exit: undefined, tasks: [], isCancelled: false });
  assert.equal(tasksLeft('1-5,9%2', new Set([2, 3])), '1,4-5,9%2');
  assert.equal(tasksLeft('0-6:3', new Set([3])), '0,6');
  assert.equal(tasksLeft('1-2', new Set([1, 2])), undefined);
  assert.equal(tasksLeft('1-2%1', new Set()), '1-2%1');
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

test('a job that failed without a node was refused, and one that failed on a node was not', () => {
  const line = (nodes) =>
    `JobId=7 Name=a JobState=FAILED EndTime=2026-01-01T00:00:00 NodeList=${nodes} NodeCnt=0 ExitCode=1:0\n`;
  const refused = ['(null)', '', 'n1'].map((nodes) => endedIn(line(nodes))[0]?.isRefused);
  assert.deepEqual(refused, [true, true, undefined]);
});

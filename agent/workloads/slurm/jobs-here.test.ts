import assert from 'node:assert/strict';
import { chmodSync, mkdirSync, rmdirSync, writeFileSync } from 'node:fs';
import * as path from 'node:path';
import { type TestContext, test } from 'node:test';
import { eventually } from '../../../test/cluster/waits.ts';
import { makeSandbox } from '../../testing/sandbox.ts';
import { createJobsHere } from './jobs-here.ts';

const SOON = { deadlineMs: 10_000, everyMs: 10 };

/** An empty one, on a node without processes. */
async function watchedSpool(t: TestContext) {
  const folder = makeSandbox(t).paths.run;
  mkdirSync(folder, { recursive: true });
  const jobs = createJobsHere(
    folder,
    () => 0,
    async () => [],
  );
  await jobs.watch();
  return { folder, jobs };
}

test('a job that ends while a node looks at its processes is reported as ended', async (t) => {
  const folder = makeSandbox(t).paths.run;
  const job = path.join(folder, 'job00017');
  mkdirSync(job, { recursive: true });
  const jobs = createJobsHere(
    folder,
    () => 0,
    async () => {
      rmdirSync(job);
      // As soon as the watcher has seen it.
      await jobs.watch();
      return [];
    },
  );
  await jobs.watch();
  assert.deepEqual(await jobs.answer(), { running: [], ended: [['17', 1]] });
});

test('a job that came and went before its node looked is reported as ended', async (t) => {
  const { folder, jobs } = await watchedSpool(t);
  mkdirSync(path.join(folder, 'job00018'));
  rmdirSync(path.join(folder, 'job00018'));
  await eventually('a job has ended', async () => (await jobs.answer()).ended.length > 0, SOON);
  assert.deepEqual((await jobs.answer()).ended, [['18', 1]]);
});

// slurmd 24.11 sets the mode of its folder at each start, and SIGHUP makes it start again.
test('a short job right after a restart of slurmd is reported as ended', async (t) => {
  const { folder, jobs } = await watchedSpool(t);
  for (const job of ['26', '27']) {
    chmodSync(folder, 0o755);
    mkdirSync(path.join(folder, `job000${job}`));
    rmdirSync(path.join(folder, `job000${job}`));
    const hasEnded = async () => (await jobs.answer()).ended.some(([ended]) => ended === job);
    await eventually(`job ${job} has ended`, hasEnded, SOON);
  }
});

test('a job is unseen only if the node has watched since its launch, and has forgotten no later end', async (t) => {
  const folder = makeSandbox(t).paths.run;
  let nowMs = 0;
  const jobs = createJobsHere(folder, () => nowMs, undefined, journalWith([], 0));
  const unseen = (agoMs: number) => jobs.unseen(['30', '31', '32'].map((job) => [job, agoMs]));
  await jobs.watch();
  nowMs = 10_000;
  assert.deepEqual(await unseen(5_000), [], 'there is no folder to watch');
  for (const job of ['30', '31']) mkdirSync(path.join(folder, `job000${job}`), { recursive: true });
  await jobs.watch();
  nowMs = 20_000;
  rmdirSync(path.join(folder, 'job00031'));
  assert.deepEqual(await unseen(5_000), ['32']);
  assert.deepEqual(await unseen(15_000), []);
  nowMs = 200_000;
  assert.deepEqual(await unseen(185_000), []);
});

test('after a restart of its agent a node knows the launches from its journal', async (t) => {
  const folder = makeSandbox(t).paths.run;
  const jobs = createJobsHere(folder, () => 0, undefined, journalWith(['30'], 60_000));
  const asked = [
    ['30', 5_000],
    ['31', 5_000],
    ['32', 70_000],
  ];
  assert.deepEqual(await jobs.unseen(asked), ['31']);
});

function journalWith(jobs: readonly string[], wholeMs: number) {
  return { launchesHere: async () => ({ jobs, wholeMs }), runsHere: async () => [] };
}

/** What a node answers a minute after it first saw a job. @param names of the files in the job's folder */
async function oldJob(t: TestContext, name: string, names: readonly string[] = []) {
  const folder = makeSandbox(t).paths.run;
  mkdirSync(path.join(folder, name), { recursive: true });
  for (const file of names) writeFileSync(path.join(folder, name, file), '');
  let nowMs = 0;
  let alive: readonly { line: string; parent: string }[] = [];
  const jobs = createJobsHere(
    folder,
    () => nowMs,
    async () => alive,
  );
  await jobs.watch();
  nowMs = 60_000;
  return (processes: typeof alive) => {
    alive = processes;
    return jobs.answer();
  };
}

test('a job whose script has replaced itself by a program is running until the program ends', async (t) => {
  const answerWith = await oldJob(t, 'job00019');
  const step = { line: 'slurmstepd: [19.batch]', parent: '/sbin/init' };
  const program = { line: 'sleep 100', parent: step.line };
  assert.deepEqual(await answerWith([step, program]), { running: ['19'], ended: [] });
  assert.deepEqual(await answerWith([step]), { running: [], ended: [['19', 0]] });
});

test('a job that is slow to begin is running, unless its slurmstepd is gone', async (t) => {
  const answerWith = await oldJob(t, 'job00020', ['slurm_script']);
  const step = { line: 'slurmstepd: [20.batch]', parent: '/sbin/init' };
  assert.deepEqual(await answerWith([step]), { running: ['20'], ended: [] });
  assert.deepEqual(await answerWith([]), { running: [], ended: [['20', 0]] });
});

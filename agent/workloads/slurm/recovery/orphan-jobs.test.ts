import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createStrays, endedBySlurm, FORGET_HERE } from './orphan-jobs.ts';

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

test('a job is launched again only when slurmd has ended its abort, and has forgotten it', async (t) => {
  // Its script has exited, and its slurmstepd sleeps for 15 s before it tells the controller.
  const [goneMs, slurmdLooksMs] = [15_000, 10_000];
  let nowMs = 0;
  const pause = async (ms) => {
    nowMs += ms;
  };
  const strays = createStrays({ monotonicMs: () => nowMs, pause });
  const steps: unknown[] = [];
  strays.add({
    job: '81',
    done: async (end) => void steps.push(end),
    again: () => assert.fail('it has run'),
  });
  const ask = async (kind, _nodes, body) => {
    if (kind === FORGET_HERE) steps.push({ forget: body, isAborted: nowMs > goneMs + slurmdLooksMs });
    const ended = [['81', nowMs < goneMs ? 0 : nowMs - goneMs + 1]];
    return [{ running: [], ended, runs: [{ job: '81', endedMs: nowMs, exit: 0 }] }];
  };
  await strays.follow({ ask }, 30_000, t.signal);
  assert.deepEqual(steps, [
    { forget: ['81'], isAborted: true },
    { state: 'COMPLETED', exit: 0 },
  ]);
});

/** @param said by the node of job 81 at a time; undefined for silence. @returns each step with its second */
async function followed(signal, said: (nowMs: number) => object | undefined) {
  let nowMs = 0;
  const pause = async (ms) => {
    nowMs += ms;
  };
  const strays = createStrays({ monotonicMs: () => nowMs, pause });
  const steps: unknown[] = [];
  const step = async (end = 'again') => void steps.push([Math.round(nowMs / 1_000), end]);
  strays.add({ job: '81', done: step, again: step });
  const ask = async () => [said(nowMs)].filter(Boolean);
  while (nowMs < 600_000) await strays.follow({ ask }, 10_000, signal);
  return steps;
}

const UNREPORTED = { running: [], ended: [['81', 0]], runs: [{ job: '81', endedMs: 1, exit: 3 }] };

test('a job whose node fails is not held for ever, and ends as that node has told', async (t) => {
  assert.deepEqual(await followed(t.signal, (nowMs) => (nowMs < 10_000 ? UNREPORTED : undefined)), [
    [132, { state: 'FAILED', exit: 3 }],
  ]);
});

test('a node that answers again after a silence still gets the time to end its abort', async (t) => {
  const gone = { ...UNREPORTED, ended: [['81', 1]] };
  assert.deepEqual(await followed(t.signal, (nowMs) => (nowMs < 30_000 ? undefined : gone)), [
    [44, { state: 'FAILED', exit: 3 }],
  ]);
});

test('a job stays held for as long as it runs', async (t) => {
  assert.deepEqual(await followed(t.signal, () => ({ running: ['81'], ended: [] })), []);
});

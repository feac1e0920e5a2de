import assert from 'node:assert/strict';
import { mkdirSync } from 'node:fs';
import { type TestContext, test } from 'node:test';
import { makeSandbox } from '../../testing/sandbox.ts';
import { createHandover } from './handover.ts';

const LEFT = { fence: '7', mod: '9', provenMs: 1_000, leaseMs: 30_000, since: '2026-12-25T04:00:00Z' };

/** A machine whose agent has just handed over `queue`, and given back `busy`. */
async function restarted(t: TestContext) {
  const { paths } = makeSandbox(t);
  mkdirSync(paths.run, { recursive: true });
  const done: string[] = [];
  const roles = ['queue', 'busy'].map((name) => ({
    role: { name },
    roleHold: {
      handOver: async () => (name === 'queue' ? LEFT : undefined),
      resign: async () => void done.push(`resign ${name}`),
      resume: ({ fence }: typeof LEFT) => void done.push(`resume ${name} ${fence}`),
    },
  }));
  const nextRun = () => createHandover({ paths, log: { info() {} } }, async () => void done.push('stop all'));
  const runIn = async (cluster: string) => {
    const run = nextRun();
    await run.begin();
    await run.resume(roles, cluster);
    return done.splice(0);
  };
  await nextRun().leave(roles, 'ours');
  assert.deepEqual(done.splice(0), ['resign busy']);
  return { done, nextRun, runIn };
}

test('the next run resumes a role, and the run after its crash stops it', async (t) => {
  const { runIn } = await restarted(t);
  assert.deepEqual(await runIn('ours'), ['resume queue 7']);
  assert.deepEqual(await runIn('ours'), ['stop all']);
});

test('no role is resumed in another cluster', async (t) => {
  assert.deepEqual(await (await restarted(t)).runIn('other'), ['stop all']);
});

test('a second restart passes on what was not resumed yet', async (t) => {
  const { nextRun, runIn } = await restarted(t);
  const second = nextRun();
  await second.begin();
  await second.leave([], undefined);
  assert.deepEqual(await runIn('ours'), ['resume queue 7']);
});

test('an agent that stops before its first pass stops what was handed over', async (t) => {
  const { nextRun, done } = await restarted(t);
  await nextRun().abandon();
  assert.deepEqual(done, ['stop all']);
});

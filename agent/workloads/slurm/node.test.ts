import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DEFAULT_SETTINGS } from '../../base/config/settings.ts';
import type { NodeContext, NodeWorkload } from '../../runtime/contract/workload.ts';
import { makeSandbox } from '../../testing/sandbox.ts';
import { NOT_LOOKED_AT } from './hardware/hardware.ts';
import { createSlurmNode } from './node.ts';
import { FORGET_HERE } from './recovery/orphan-jobs.ts';
import { LEFT_BEHIND } from './recovery/uncommitted-jobs.ts';
import { REGISTER_HERE } from './recovery/unsaved-nodes.ts';

test('slurmd is queried for its jobs once for each controller, and not while it starts', async (t) => {
  let nowMs = 0;
  const signals: string[] = [];
  const jobs = {
    watch: async () => {},
    unseen: async () => [],
    answer: async () => ({ running: [], ended: [['81', 9]] }),
  };
  const node = createSlurmNode(
    () => nowMs,
    jobs,
    async () => NOT_LOOKED_AT,
  );
  const holders = [{ role: 'slurm-controller', id: 'a', fence: '7', since: '' }];
  const context = {
    me: 'a',
    paths: makeSandbox(t).paths,
    view: { get: (name: string) => (name === 'registry' ? { holders } : undefined) },
    signal: async (_: string, signal: string) => nowMs > 50_000 && signals.push(signal) > 0,
  } as unknown as NodeContext;
  const look = async (atMs: number) => {
    nowMs = atMs;
    // Without SLURM on this machine what follows the signal fails.
    await node.tend?.(context, AbortSignal.timeout(5_000)).catch(() => undefined);
    return signals.length;
  };
  await node.prepare?.(context, AbortSignal.timeout(5_000));
  assert.equal(await look(1_000), 0);
  assert.equal(await look(40_000), 0, 'the signal would end it');
  assert.equal(await look(60_000), 1);
  assert.equal(await look(100_000), 1);
  const register = (asker) => node.answers[REGISTER_HERE](asker, {}, context.paths, context.view);
  assert.deepEqual([await register('b'), signals.length], [false, 1], 'only the holder may ask');
  assert.deepEqual([await register('a'), signals.length], [true, 2]);
  const forget = (asker, job) => node.answers[FORGET_HERE](asker, [job], context.paths, context.view);
  assert.deepEqual([await forget('a', '80'), await forget('b', '81'), signals.length], [false, false, 2]);
  assert.deepEqual([await forget('a', '81'), signals.length], [true, 3]);
});

/** What slurmd would be started with. */
async function wanted(node: NodeWorkload, fence: string | undefined, more = {}): Promise<string> {
  const reports = fence === undefined ? {} : { 'slurm-controller': { fence, summary: 'idle' } };
  const seen: Readonly<Record<string, unknown>> = {
    registry: {
      holders: [{ role: 'slurm-controller', id: 'a', fence: '7', since: '' }],
      reports,
      nodes: [],
      accounts: {},
    },
    workloads: [{ name: 'munge', state: 'running' }],
    ownCard: { body: Buffer.from('{"name":"n1"}').toString('base64') },
    facts: { settings: { settings: DEFAULT_SETTINGS } },
    userdb: 'written',
    ...more,
  };
  const view = { get: (name: string) => seen[name] };
  return JSON.stringify(
    await node.units({
      me: 'a',
      view,
      paths: { state: '' },
      settings: DEFAULT_SETTINGS,
    } as unknown as NodeContext),
  );
}

test('slurmd starts once the current controller answers', async () => {
  const node = createSlurmNode(undefined, undefined, async () => NOT_LOOKED_AT);
  assert.match(await wanted(node, undefined), /still starting/);
  assert.match(await wanted(node, '5'), /still starting/);
  assert.match(await wanted(node, '7'), /10\.42\.255\.2:/);
});

test('a node takes no jobs before it has written the accounts', async () => {
  const node = createSlurmNode(undefined, undefined, async () => NOT_LOOKED_AT);
  assert.match(await wanted(node, '7', { userdb: undefined }), /has not written the accounts/);
});

test('a node that takes no jobs tells what it accepted as the controller', async (t) => {
  const { paths, put } = makeSandbox(t);
  put('state/slurm/hash.8/job.8/script', '#!/bin/sh');
  const left = await createSlurmNode().answers?.[LEFT_BEHIND]?.('b', { after: 7 }, paths);
  assert.match(JSON.stringify(left), /"job":"8"/);
});

test('slurmd restarts when a graphics card appears or disappears', async () => {
  let nowMs = 0;
  let hardware = { ...NOT_LOOKED_AT, memory: 1_000 };
  const node = createSlurmNode(
    () => nowMs,
    undefined,
    async () => hardware,
  );
  assert.match(await wanted(node, '7'), /"Feature=clusteros RealMemory=980".*"configDigest":"n1"/);
  hardware = { ...hardware, gpus: { ...hardware.gpus, files: ['/dev/nvidia0'] } };
  nowMs = 20_000;
  assert.match(await wanted(node, '7'), /"Feature=clusteros RealMemory=980 Gres=gpu:1".*"n1,\/dev\/nvidia0"/);
});

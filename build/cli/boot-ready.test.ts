import assert from 'node:assert/strict';
import { test } from 'node:test';
import { awaited, createPatience } from './boot-ready.ts';

function status(state: string, jobs?: string) {
  return { state, members: [], workloads: jobs === undefined ? [] : [{ name: 'slurm-node', state: jobs }] };
}

const sinfo =
  (exitCode: number, stdout = '') =>
  async () => ({ exitCode, stdout });

test('boot --run waits for the agent, the cluster, SLURM and each of its nodes', async () => {
  const running = status('ready', 'running');
  assert.equal(await awaited(undefined, 2, sinfo(1)), 'the node agent is starting');
  assert.equal(await awaited(status('waiting'), 2, sinfo(1)), 'the node is waiting');
  assert.equal(await awaited(status('ready', 'waiting'), 2, sinfo(1)), 'SLURM is starting');
  assert.equal(await awaited(status('ready'), 2, sinfo(1)), 'SLURM has 0 of 2 nodes');
  // A node is listed once for each of its partitions.
  assert.equal(await awaited(running, 2, sinfo(0, 'n1\nn1\n')), 'SLURM has 1 of 2 nodes');
  assert.equal(await awaited(running, 2, sinfo(0, 'n1\nn2\n')), undefined);
});

test('boot --run does not wait for SLURM where there is none', async () => {
  assert.equal(await awaited(status('ready', 'unwanted'), 1, sinfo(1)), undefined);
  assert.equal(await awaited(status('ready'), 1, sinfo(127)), undefined);
});

test('boot --run outlasts a failure that the agent repairs, and names one that stays', async () => {
  const broken = { ...status('failed'), conditions: [{ state: 'failed', summary: 'etcd ended' }] };
  assert.equal(await awaited(broken, 1, sinfo(1)), 'the node is failed');
  assert.equal(await awaited(status('ready', 'failed'), 1, sinfo(1)), 'SLURM is starting');
  const isHopeless = createPatience(100);
  assert.equal(isHopeless(broken, 0), undefined);
  assert.equal(isHopeless(status('ready', 'waiting'), 90), undefined);
  assert.equal(isHopeless(broken, 110), undefined);
  assert.equal(isHopeless(status('ready', 'failed'), 209), undefined);
  assert.equal(isHopeless(broken, 210), 'the node is failed: etcd ended');
  assert.equal(createPatience(100)(status('misconfigured'), 0), 'the node is misconfigured');
});

/** `npm run test:machines`: the scenarios on the machines of an inventory. docs/guides/machines.md explains the variables. */
import assert from 'node:assert/strict';
import * as path from 'node:path';
import { type TestContext, test } from 'node:test';
import { loadInventory } from '../../build/rollout/inventory.ts';
import { withSsh } from '../../build/rollout/ssh.ts';
import { settled } from '../cluster/forming.ts';
import { etcdctl, holderOf, leaderOf } from '../cluster/leadership.ts';
import { type SshCluster, sshCluster } from '../cluster/ssh/cluster.ts';
import { step } from '../cluster/step.ts';
import { becomeOne, liveThrough, PATIENCE } from '../cluster/systemd/life.ts';
import { told } from '../cluster/transcript.ts';
import { eventually } from '../cluster/waits.ts';
import { operatorDesk } from '../ssh/desk.ts';

const { env } = process;
/** npm runs its scripts in the clone. */
const placeOf = (file: string) => path.resolve(env.INIT_CWD ?? '.', file);
const PREFIX = env.CLUSTEROS_TEST_PREFIX || 'test';
/** Only a cluster of this name is ever disturbed or removed. */
const NAME = `${PREFIX}-machines`;
const READ_ONLY = env.CLUSTEROS_TEST_READ_ONLY === '1';
const POWER = env.CLUSTEROS_TEST_POWER ? placeOf(env.CLUSTEROS_TEST_POWER) : undefined;
const deadlineMs = 10 * 60_000;
const IN_TIME = { deadlineMs, everyMs: 2_000 };

test('the machines of an inventory are a cluster', async (t) => {
  assert.ok(env.CLUSTEROS_TEST_MACHINES, 'no inventory given: set CLUSTEROS_TEST_MACHINES=machines.yaml');
  assert.match(PREFIX, /^[a-z][a-z0-9-]{0,30}$/, 'CLUSTEROS_TEST_PREFIX: expected a lower-case word');
  const file = placeOf(env.CLUSTEROS_TEST_MACHINES);
  const inventory = await loadInventory(file);
  const desk = await operatorDesk(
    t,
    `name: ${NAME}\nlayers: {slurm: false}\nnode: {consensus: {expect: ${inventory.machines.length}}}\n`,
  );
  const rollout = async (...words: string[]) => {
    const { exitCode, stdout } = await desk.rollout(...words, '--inventory', file, '--parallel', '999');
    assert.equal(
      exitCode,
      0,
      stdout
        .split('\n')
        .filter((line) => line.includes('"error"'))
        .join('\n'),
    );
  };
  await withSsh(inventory, t.signal, async (ssh) => {
    const cluster = await sshCluster(ssh, inventory, POWER);
    const { machines } = cluster;
    const plain: string[] = [];
    for (const { name, exec } of machines) {
      assert.equal((await exec(['ping', '-V'])).code, 0, `${name} has no ping: install iputils-ping`);
      if ((await exec(['sh', '-c', 'command -v node-agent'])).code !== 0) plain.push(name);
    }
    if (plain.length === machines.length && !READ_ONLY)
      await step(t, `they are adopted as ${NAME}`, () => rollout('adopt'));
    else assert.deepEqual(plain, [], `not nodes: ${plain.join(', ')}; adopt them, or remove the others`);
    const seen = await Promise.all(machines.map((machine) => machine.agentStatus()));
    const mayChange = !READ_ONLY && seen.every((status) => status.cluster.name === NAME);
    try {
      await told(t, cluster, async () => {
        await look(t, cluster);
        if (mayChange) await disturb(t, cluster);
        else t.diagnostic(`read-only: ${READ_ONLY ? 'as asked' : `the cluster is not called ${NAME}`}`);
      });
    } finally {
      await cluster.dispose();
    }
    if (mayChange && env.CLUSTEROS_TEST_PURGE === '1')
      await step(t, 'they are given back', () => rollout('remove', '--purge'));
  });
});

/** Safe on a cluster in use. */
async function look(t: TestContext, { machines }: SshCluster): Promise<void> {
  await step(t, 'they are one cluster, and reach each other by name over the mesh', async () => {
    await becomeOne(machines, deadlineMs);
  });
  await step(t, 'the store answers a read, and one node holds the role page', async () => {
    const leader = await leaderOf(machines);
    await leader.must(etcdctl(leader, [...PATIENCE, 'get', `/${PREFIX}`]));
    await holderOf(machines, 'page', deadlineMs);
  });
}

async function disturb(t: TestContext, cluster: SshCluster): Promise<void> {
  const { machines } = cluster;
  if (machines.length < 3) return t.diagnostic('faults need three machines');
  await step(t, 'the others elect a leader when theirs is cut off, and it returns', async () => {
    const leader = await leaderOf(machines);
    const others = machines.filter((machine) => machine !== leader);
    await cluster.partition([[leader], others]);
    await leader.until('has no quorum', ({ consensus }) => consensus?.quorum === false, deadlineMs);
    await eventually('another one leads', () => leaderOf(others), IN_TIME);
    await holderOf(others, 'page', deadlineMs);
    await cluster.heal();
    await settled(machines, { deadlineMs });
  });
  if (!cluster.can.has('power')) return t.diagnostic('power cuts need CLUSTEROS_TEST_POWER');
  await step(t, 'they live through a lost link, power cuts, a wiped node and a reboot', () =>
    liveThrough(cluster, { deadlineMs, reboot: (machine) => machine.reboot() }),
  );
}

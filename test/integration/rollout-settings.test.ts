// needs: images, cpu 1, memory 3 GiB, deadlines
/** `rollout settings` and `rollout labels` over SSH, on containers of the image. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AGENT_PATH } from '../../image-layers/agent/layer.ts';
import { settled } from '../cluster/forming.ts';
import type { Machine } from '../cluster/machines.ts';
import { slurmCluster } from '../cluster/slurm/cluster.ts';
import { step } from '../cluster/step.ts';
import { eventuallyHolds } from '../cluster/waits.ts';
import { depth } from '../depth.ts';
import { release } from '../promises/release.ts';
import { operatorDesk } from '../ssh/desk.ts';

const WAIT = { deadlineMs: 90_000, everyMs: 1_000 };
const skip = depth('rollout settings: the cluster, single nodes, labels, an agent of e3b34e43', 4);
const OPEN_SSH = `useradd -m -p '*' ops && install -D -o ops -m 600 /dev/stdin ~ops/.ssh/authorized_keys &&
echo 'ops ALL=(ALL) NOPASSWD:ALL' >/etc/sudoers.d/ops &&
ssh-keygen -A && mkdir -p -m 755 /run/sshd && systemd-run --service-type=notify /usr/sbin/sshd -D`;

function prints(machine: Machine, command: string, pattern: RegExp): Promise<void> {
  const check = async () => assert.match(await machine.must(command.split(' ')), pattern);
  return eventuallyHolds(`${machine.name}: ${command}`, check, WAIT);
}

test('rollout settings changes the cluster, single nodes, and older agents', { skip }, async (t) => {
  const { cluster, engine, beside, end } = await slurmCluster('cossettings', '10.83.0.0/16');
  t.after(end);
  const { machines } = cluster;
  const [one, two, three] = machines;
  assert.ok(one && two && three);
  const desk = await operatorDesk(t, 'name: clusteros\n', beside);
  for (const machine of machines) {
    // An attached volume would bring its node.yaml back.
    await machine.must(['sh', '-c', 'umount /run/clusteros/seed && rmdir /run/clusteros/seed']);
    await machine.must(['sh', '-c', OPEN_SSH], { input: desk.publicKey });
  }
  const inventory = {
    user: 'ops',
    key: 'id',
    machines: machines.map(({ name, address }) => ({ name, host: address })),
  };
  desk.write('machines.yaml', JSON.stringify({ ...inventory, labels: { rack: 'r1' } }));
  const give = async (text: string, ...flags: string[]) => {
    desk.write('node.yaml', `consensus: {expect: 3, timers: normal}\n${text}\n`);
    const { exitCode, stdout } = await desk.rollout('settings', 'node.yaml', ...flags);
    assert.equal(exitCode, 0, stdout);
    return [...stdout.matchAll(/"taken":\["node.yaml"\],"scope":"(\w+)"/g)].map(([, scope]) => scope).sort();
  };

  await step(t, 'a file for all nodes becomes a revision, and SLURM follows it', async () => {
    const text = 'shutdown: {wait: 11}\nworkloads: {slurm-controller: {partitions: {front: rack=r1}}}';
    assert.deepEqual(await give(text), ['cluster', 'cluster', 'cluster']);
    await prints(two, 'node-agent config show --origin', /^shutdown.wait +cluster +11$/m);
    await prints(two, 'node-agent config history', /^1 .* ops@node\d +current/m);
    await prints(one, 'sinfo -h -p front -o %D', /^3$/m);
  });
  await step(t, '--only overrides the cluster on one node, which says so', async () => {
    assert.deepEqual(await give('shutdown: {wait: 22}', '--only', two.name), ['local']);
    await prints(two, 'node-agent status', /overrides the cluster's:\s+shutdown.wait/);
    await prints(one, 'node-agent config show shutdown.wait', /^11$/m);
  });
  await step(t, 'a label that leaves the inventory leaves the node', async () => {
    desk.write('machines.yaml', JSON.stringify(inventory));
    assert.equal((await desk.rollout('labels')).exitCode, 0);
    await prints(one, `node-agent label ${two.name}`, /has no labels/);
  });
  await step(t, 'an older agent gets the file as its seed', async () => {
    const old = await release('e3b34e43');
    await old.build(old.folder, 'agent', '--output', desk.at('old-agent'));
    await engine.run(['cp', desk.at('old-agent'), `${three.node.container}:${AGENT_PATH}.old`]);
    await three.must(['mv', `${AGENT_PATH}.old`, AGENT_PATH]);
    // The file of today's image has settings that this agent does not know.
    await three.must(['rm', three.paths.config]);
    await three.must(['systemctl', 'restart', 'node-agent.service'], { timeoutMs: WAIT.deadlineMs });
    await settled(machines, WAIT);
    assert.deepEqual(await give('log: {level: warning}'), ['cluster', 'cluster', 'seed']);
    for (const machine of machines) await prints(machine, 'node-agent info --json', /"level": "warning"/);
    await prints(two, 'node-agent config show shutdown.wait', /^120$/m);
  });
});

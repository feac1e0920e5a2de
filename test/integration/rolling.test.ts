// needs: images, cpu 1.5, memory 4 GiB, deadlines, heavy
/** A cluster of an earlier release gets today's agent as `rollout agent` gives it: the program alone, then a restart. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { run } from '../../build/host.ts';
import { AGENT_PATH } from '../../image-layers/agent/layer.ts';
import { AGENT_STATE } from '../../image-layers/base/state.ts';
import { settled } from '../cluster/forming.ts';
import { holderOf, leaderOf } from '../cluster/leadership.ts';
import { slurmCluster } from '../cluster/slurm/cluster.ts';
import { drained, readLedger, submit } from '../cluster/slurm/ledger.ts';
import { assertSubmittedAsUsers } from '../cluster/slurm/own-jobs.ts';
import { told } from '../cluster/transcript.ts';
import { eventuallyHolds } from '../cluster/waits.ts';
import { depth } from '../depth.ts';
import { cli } from '../images.ts';
import { release } from '../promises/release.ts';
import { holdings } from '../promises/stored.ts';

const WAIT = { deadlineMs: 300_000, everyMs: 1_000 };
const skip = depth("a cluster of e3b34e43 gets today's agent, and is closed, under running jobs", 10);

test("a cluster of e3b34e43 gets today's agent and is closed, under jobs, and loses nothing", {
  skip,
}, async (t) => {
  const old = await release('e3b34e43');
  const agent = `${old.folder}/node-agent.today`;
  await run(cli('agent', '--output', agent, '--force'), { timeoutMs: WAIT.deadlineMs });
  const { cluster, engine, end } = await slurmCluster('cosrolling', '10.93.0.0/16', {
    built: await old.image(old.folder),
    nodes: 4,
  });
  t.after(end);
  await told(t, cluster, async () => {
    const { machines } = cluster;
    const [first] = machines;
    for (const words of ['user add anna', 'label node2 disk=ssd', 'token create'])
      await first.must(['node-agent', ...words.split(' ')]);
    await first.must(['node-agent', 'user', 'passwd', 'anna'], { input: 'correct horse\n' });
    const held = await submit(first, { prefix: 'held', count: 3, seconds: 1, options: ['--hold'] });
    await eventuallyHolds(
      'all is there',
      async () => assert.equal((await holdings(first)).labels.disk, 'ssd'),
      WAIT,
    );
    const had = await holdings(first);
    const accepted = [...held.accepted];

    for (const machine of machines) {
      const before = await machine.must(['node-agent', '--version']);
      const long = await submit(first, { prefix: `long-${machine.name}-`, count: 3, seconds: 25 });
      const burst = submit(first, { prefix: `${machine.name}-`, count: 20, seconds: 1, pauseSeconds: 0.7 });
      await engine.run(['cp', agent, `${machine.node.container}:${AGENT_PATH}.new`]);
      await machine.must(['mv', `${AGENT_PATH}.new`, AGENT_PATH]);
      await machine.must(['systemctl', 'restart', 'node-agent.service'], { timeoutMs: WAIT.deadlineMs });
      assert.notEqual(await machine.must(['node-agent', '--version']), before);
      for (const { refusals = [] } of await settled(machines, WAIT)) assert.deepEqual(refusals, []);
      accepted.push(...long.accepted, ...(await burst).accepted);
    }

    const allHave = async (wanted) => {
      for (const machine of machines)
        await eventuallyHolds(
          `${machine.name} has all`,
          async () => assert.deepEqual(await holdings(machine), wanted),
          WAIT,
        );
    };
    await allHave(had);
    const withHashes = async () => {
      const grep = ['grep', '-rqF', '$y$j9T$', AGENT_STATE, '/etc/userdb'];
      return (await Promise.all(machines.map((it) => it.exec(grep)))).filter(({ code }) => code === 0).length;
    };
    assert.equal(await withHashes(), 4);

    // The holder would be a fourth core node.
    const holder = await holderOf(machines, 'slurm-controller');
    if ((await holder.agentStatus()).consensus.place !== 'voter') {
      const { name } = await leaderOf(machines);
      await first.must(['node-agent', 'role', 'move', 'slurm-controller', name], {
        timeoutMs: WAIT.deadlineMs,
      });
    }
    const long = await submit(first, { prefix: 'long-closing-', count: 4, seconds: 60 });
    const burst = submit(first, { prefix: 'closing-', count: 40, seconds: 1, pauseSeconds: 1.5 });
    await first.must(['node-agent', 'admission', 'close', '--yes']);
    await first.until('it is closed', (it) => it.admission?.state === 'closed', WAIT.deadlineMs);
    accepted.push(...long.accepted, ...(await burst).accepted);
    await eventuallyHolds('the worker has no hash', async () => assert.equal(await withHashes(), 3), WAIT);
    await settled(machines, WAIT);
    await allHave({ ...had, tokens: [] });
    await first.must(['scontrol', 'release', held.accepted.map(({ job }) => job).join()]);
    await drained(first);
    const ledger = await readLedger(machines);
    const times = accepted.map(({ tag }) => [
      tag,
      ledger.get(tag)?.begins.length,
      ledger.get(tag)?.ends.length,
    ]);
    assert.deepEqual(
      times,
      accepted.map(({ tag }) => [tag, 1, 1]),
    );
    assert.equal(accepted.length, 139);
    // The old image has all that today's recovery of the queue needs.
    await assertSubmittedAsUsers(await holderOf(machines, 'slurm-controller'), machines);
  });
});

// needs: images, cpu 1, memory 3 GiB, deadlines
/** The queue with more kinds of jobs, loads and faults than slurm.test.ts has, in containers of the image. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { clock } from '../../build/host.ts';
import type { DockerCluster } from '../cluster/docker/cluster.ts';
import type { DockerMachine } from '../cluster/docker/machine.ts';
import { settled } from '../cluster/forming.ts';
import { holderOf } from '../cluster/leadership.ts';
import { slurmCluster } from '../cluster/slurm/cluster.ts';
import { FAULTS } from '../cluster/slurm/faults.ts';
import { drained, eachRanOnce, queueOn, submit } from '../cluster/slurm/ledger.ts';
import { told } from '../cluster/transcript.ts';
import { eventually, eventuallyHolds } from '../cluster/waits.ts';
import { depth } from '../depth.ts';

const ROLE = 'slurm-controller';
const STATE = '/var/lib/clusteros';
const SOON = { deadlineMs: 240_000, everyMs: 1_000 };
/** SLURM saves what runs at most this late. */
const SAVED_MS = 8_000;
const EXTRA = [
  'PartitionName=DEFAULT DefaultTime=1-0 MaxTime=7-0',
  // Ten jobs on each processor.
  'PartitionName=many Nodes=ALL OverSubscribe=FORCE:10',
  ...['NodeSet=ssd Feature=disk=ssd', 'PartitionName=fast Nodes=ssd'],
];

describe('SLURM under loads and faults', { skip: depth('more kinds of jobs, loads and faults', 20) }, () => {
  let cluster: DockerCluster;
  let end: (() => Promise<void>) | undefined;
  before(async () => {
    ({ cluster, end } = await slurmCluster('cosloads', '10.94.0.0/16', { extra: EXTRA }));
  });
  after(() => end?.());

  const scenario = (name: string, run: (holder: DockerMachine, other: DockerMachine) => Promise<void>) =>
    test(name, (t) =>
      told(t, cluster, async () => {
        await settled(cluster.machines, SOON);
        const holder = await holderOf(cluster.machines, ROLE);
        const other = cluster.machines.find((machine) => machine !== holder);
        assert.ok(other);
        await run(holder, other);
      }),
    );

  scenario('dependencies, heterogeneous jobs, terminals and constraints work', async (_, on) => {
    const first = await sbatch(on, '--hold');
    await sbatch(on, `--dependency=afterok:${first}`);
    await shows(on, ['squeue', '--format=%r %l'], /Dependency 1-00:00:00/);
    await on.must(['scontrol', 'release', first]);
    await drained(on);
    const parts = await on.must(['srun', '--nodelist=node1', ':', '--nodelist=node2', 'hostname']);
    assert.deepEqual(parts.trim().split('\n').sort(), ['node1', 'node2']);
    assert.match(await on.must(['script', '--quiet', '--command=srun --pty tty', '/dev/null']), /pts/);
    const features = (await on.must(['sinfo', '--noheader', '--partition=all', '--format=%f'])).trim();
    assert.match(features, /,image=debian-13-\S+,cpu=\w/);
    await on.must(['srun', `--constraint=${features.replaceAll(',', '&')}`, 'true']);
  });

  scenario('a job that cannot run says why, and status says why a node is drained', async (holder, on) => {
    for (const option of ['--nodes=4', '--partition=fast']) {
      await assert.rejects(sbatch(on, option), /Requested node configuration is not available/);
    }
    await on.must(['node-agent', 'label', on.name, 'disk=ssd']);
    await shows(on, ['srun', '--partition=fast', 'hostname'], new RegExp(on.name));
    await on.must(['node-agent', 'slurm', 'drain', holder.name, '--reason', 'new disk']);
    await shows(on, ['node-agent', 'status', '--json'], /SLURM 2\S+; node\d is drained since 2\S+: new disk/);
    await on.must(['node-agent', 'slurm', 'resume', holder.name]);
  });

  for (const [index, { what, strike, mend }] of FAULTS.entries()) {
    scenario(`an idle queue takes jobs after its machine ${what}`, async (holder, other) => {
      await clock.pause(SAVED_MS);
      await strike(holder, cluster.machines);
      const options = [`--exclude=${holder.name}`];
      const { accepted } = await submit(other, { prefix: `idle${index}x`, count: 2, seconds: 0, options });
      await eachRanOnce(cluster.machines, accepted, other);
      await mend(holder);
    });

    scenario(
      `40 running and 200 pending jobs run once, though the machine ${what}`,
      async (holder, other) => {
        const options = [`--exclude=${holder.name}`, '--partition=many'];
        const running = await submit(other, { prefix: `runs${index}x`, count: 40, seconds: 70, options });
        await shows(other, ['squeue', '--format=%T'], /(RUNNING\n){40}/);
        const behind = [...options, `--dependency=afterany:${running.accepted[0]?.job}`];
        const pending = await submit(other, {
          prefix: `waits${index}x`,
          count: 200,
          seconds: 0,
          options: behind,
        });
        await clock.pause(SAVED_MS);
        await strike(holder, cluster.machines);
        await eventually('the queue answers', () => queueOn(other), SOON);
        await mend(holder);
        await eachRanOnce(cluster.machines, [...running.accepted, ...pending.accepted], other);
      },
    );
  }

  scenario('two sides of a partition never both accept jobs, and none vanishes', async (holder, other) => {
    // A controller that begins with a state without the holder's name refuses --exclude.
    await shows(holder, ['srun', '--nodes=3', 'hostname'], /node/);
    await clock.pause(SAVED_MS);
    const burst = { count: 60, seconds: 0, pauseSeconds: 0.3, options: [`--exclude=${holder.name}`] };
    await cluster.partition([[holder], cluster.machines.filter((machine) => machine !== holder)]);
    const alone = submit(holder, { prefix: 'alone', ...burst });
    const { accepted: majority } = await submit(other, { prefix: 'most', ...burst, count: 5 });
    const healedMs = clock.wallClock().getTime();
    await cluster.heal();
    const cutOff = (await alone).accepted.filter(({ atMs }) => atMs < healedMs);
    assert.ok(cutOff.length > 0, 'a controller accepts jobs until its lease ends');
    assert.deepEqual(
      cutOff.filter(({ atMs }) => atMs >= (majority[0]?.atMs ?? 0)),
      [],
    );
    await eachRanOnce(cluster.machines, majority, other);
    const haveRun = () => eachRanOnce(cluster.machines, cutOff, other);
    await eventuallyHolds('the smaller side has handed its jobs over', haveRun, SOON);
  });

  scenario(
    'the controller runs on through a restart of its agent, and is copied again',
    async (holder, on) => {
      await shows(on, ['srun', 'hostname'], /node/);
      const before = await controllerOn(holder);
      const burst = submit(on, { prefix: 'through', count: 40, seconds: 0, pauseSeconds: 0.3 });
      const addresses = holder.exec(['timeout', '20', 'ip', 'monitor', 'address']);
      await holder.must(['systemctl', 'restart', 'node-agent']);
      await shows(holder, ['journalctl', '--unit=node-agent'], /role resumed.*slurm-controller/);
      const { accepted, refusals } = await burst;
      assert.deepEqual(refusals, []);
      assert.doesNotMatch((await addresses).stdout, /Deleted.* 10\.42\.255\.2/);
      await eachRanOnce(cluster.machines, accepted, on);
      assert.equal(await controllerOn(holder), before);
      const held = await sbatch(on, '--hold');
      await holder.must(['systemctl', 'stop', 'node-agent']);
      assert.equal(await controllerOn(holder), '0');
      await shows(on, ['squeue', '--format=%i'], new RegExp(`^${held}$`, 'm'));
      await on.must(['scancel', held]);
      await holder.startAgent();
    },
  );

  scenario(
    'a controller whose agent does not come back is dead before the next one starts',
    async (holder, on) => {
      await shows(on, ['srun', 'hostname'], /node/);
      const hangs = '/run/systemd/system/node-agent.service.d/hangs.conf';
      await holder.writeFile(hangs, '[Service]\nExecStartPre=/bin/sleep 250\n');
      await holder.must(['systemctl', 'daemon-reload']);
      await holder.must(['systemctl', 'restart', '--no-block', 'node-agent']);
      const others = cluster.machines.filter((machine) => machine !== holder);
      const findNext = async () => {
        for (const machine of others) if ((await controllerOn(machine)) !== '0') return machine;
        throw new Error('none runs');
      };
      const next = await eventually('another controller runs', findNext, SOON);
      assert.equal(await controllerOn(holder, 'Result'), 'signal');
      // Containers share one clock.
      const exited = Number(await controllerOn(holder, 'ExecMainExitTimestampMonotonic'));
      assert.ok(exited < Number(await controllerOn(next, 'ExecMainStartTimestampMonotonic')));
      await holder.must(['rm', hangs]);
      await holder.must(['systemctl', 'daemon-reload']);
      await holder.must(['systemctl', 'stop', 'node-agent']);
      await holder.startAgent();
    },
  );

  scenario('the controller leaves a full disk, and each accepted job runs once', async (other, small) => {
    // A disk of its own, since containers share that of this machine.
    await small.must(['systemctl', 'stop', 'node-agent', 'clusteros-etcd', 'clusteros-serf']);
    await small.must(['cp', '--archive', STATE, '/var/tmp/state']);
    await small.must(['mount', '--types=tmpfs', '--options=size=600m', 'tmpfs', STATE]);
    await small.must(['cp', '--archive', '/var/tmp/state/.', STATE]);
    await small.startAgent();
    await settled(cluster.machines, SOON);
    await shows(other, ['node-agent', 'role', 'move', ROLE, small.name], /./);
    const burst = submit(other, { prefix: 'full', count: 60, seconds: 1, pauseSeconds: 0.1 });
    await shows(other, ['squeue'], /full/);
    assert.match((await small.exec(['cp', '/dev/zero', `${STATE}/full`])).stderr, /No space left/);
    const hasLeft = async () => (await holderOf(cluster.machines, ROLE)) !== small;
    await eventually('the controller moves', hasLeft, SOON);
    await eachRanOnce(cluster.machines, (await burst).accepted, other);
  });
});

/** @returns the number of a job that does nothing */
async function sbatch(on: DockerMachine, option: string): Promise<string> {
  return (await on.must(['sbatch', '--parsable', '--output=/dev/null', option, '--wrap=true'])).trim();
}

function shows(on: DockerMachine, argv: readonly string[], wanted: RegExp): Promise<void> {
  return eventuallyHolds(
    `${argv[0]} shows ${wanted}`,
    async () => assert.match(await on.must(argv), wanted),
    SOON,
  );
}

/** A property of slurmctld's unit; unless named, its process id, which is 0 when it does not run. */
async function controllerOn(machine: DockerMachine, property = 'MainPID'): Promise<string> {
  return (
    await machine.must(['systemctl', 'show', '--value', `--property=${property}`, `clusteros-role-${ROLE}`])
  ).trim();
}

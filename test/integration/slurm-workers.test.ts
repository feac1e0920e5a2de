// needs: images, cpu 1, memory 3 GiB, deadlines
/**
 * Machines with jobs that lose power, network, time, disk, room on it, processors, or their name, in containers of the
 * image. SLURM is not informed.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, describe, test } from 'node:test';
import type { DockerCluster } from '../cluster/docker/cluster.ts';
import type { DockerMachine } from '../cluster/docker/machine.ts';
import { holderOf } from '../cluster/leadership.ts';
import { clockEnvironment } from '../cluster/namespaces/agent-clock.ts';
import { slurmCluster } from '../cluster/slurm/cluster.ts';
import { readLedger, submit } from '../cluster/slurm/ledger.ts';
import { told } from '../cluster/transcript.ts';
import { eventuallyHolds } from '../cluster/waits.ts';
import { depth } from '../depth.ts';

const SOON = { deadlineMs: 300_000, everyMs: 1_000 };
/** How soon SLURM gives up a silent node; two minutes unless told. */
const GIVEN_UP = 'SlurmdTimeout=40';

describe('machines with jobs', { skip: depth('what happens to machines that run jobs', 12) }, () => {
  let cluster: DockerCluster;
  let end: (() => Promise<void>) | undefined;
  let holder: DockerMachine;
  let worker: DockerMachine;

  before(async () => {
    ({ cluster, end } = await slurmCluster('cosslurmwork', '10.96.0.0/16', { extra: [GIVEN_UP] }));
    holder = await holderOf(cluster.machines, 'slurm-controller');
    const other = cluster.machines.find((machine) => machine !== holder);
    assert.ok(other);
    worker = other;
  });
  after(() => end?.());

  const until = (sentence: string, check: () => Promise<void>) => eventuallyHolds(sentence, check, SOON);
  const shown = (job: string) => holder.must(['scontrol', 'show', 'job', job]);
  const start = async (prefix: string, ...options: readonly string[]) => {
    const there = [`--nodelist=${worker.name}`, ...options];
    const { accepted } = await submit(holder, { prefix, count: 1, seconds: 20, options: there });
    const [job] = accepted;
    assert.ok(job);
    await until(`${prefix} runs`, async () => assert.match(await shown(job.job), /JobState=RUNNING/));
    return job;
  };
  const takesJobs = (when: string, name = worker.name) =>
    until(`${name} takes jobs ${when}`, async () => {
      await holder.must(['srun', '--immediate=5', `--nodelist=${name}`, 'true']);
    });
  const isIn = (state: RegExp) =>
    until(`SLURM shows ${worker.name} as ${state.source}`, async () =>
      assert.match(
        await holder.must(['sinfo', '--noheader', `--nodes=${worker.name}`, '--format=%T']),
        state,
      ),
    );
  const saysWhy = async (why: RegExp) => {
    const { conditions } = await worker.until(
      'its status says why it gets no jobs',
      (status) => status.conditions.some(({ code }) => code === 'slurm.node-drained'),
      SOON.deadlineMs,
    );
    assert.match(JSON.stringify(conditions), why);
  };
  /** For a program that the agent has started, which then starts again. */
  const setEnvironment = async (unit: string, variables: Readonly<Record<string, string>>) => {
    const lines = Object.entries(variables).map(([name, value]) => `Environment="${name}=${value}"\n`);
    await worker.writeFile(`/etc/systemd/system/${unit}.service.d/test.conf`, `[Service]\n${lines.join('')}`);
    await worker.must(['systemctl', 'daemon-reload']);
    await worker.must(['systemctl', 'restart', unit]);
  };

  test('after a loss of power only requeueable jobs run again', (t) =>
    told(t, cluster, async () => {
      for (const length of ['short', 'long']) {
        const plain = await start(`${length}plain`);
        const again = await start(`${length}again`, '--requeue');
        await worker.powerCut();
        if (length === 'long') await isIn(/^down/);
        await worker.powerOn();
        await takesJobs(`after a ${length} loss of power`);
        await until('the lost job is shown as failed', async () =>
          assert.match(await shown(plain.job), /JobState=NODE_FAIL/),
        );
        await until('the one that may has run again', async () => {
          const { ends = [] } = (await readLedger(cluster.machines)).get(again.tag) ?? {};
          assert.equal(ends.length, 1);
        });
      }
    }));

  test('a machine takes jobs again when its cable is back or its clock is right', (t) =>
    told(t, cluster, async () => {
      await worker.setCable(false);
      await isIn(/^down/);
      await worker.setCable(true);
      await takesJobs('with its cable');

      // Containers share one clock; SLURM judges that of munge.
      const { LD_PRELOAD: library = '' } = clockEnvironment('');
      const copy = '/usr/local/lib/libfaketime.so';
      await worker.must(['sh', '-c', `base64 --decode >${copy}`], {
        input: readFileSync(library).toString('base64'),
      });
      const munge = 'clusteros-node-munge';
      await setEnvironment(munge, { LD_PRELOAD: copy, FAKETIME: '+600', FAKETIME_DONT_FAKE_MONOTONIC: '1' });
      await isIn(/^down/);
      await setEnvironment(munge, {});
      await takesJobs('with the right time');
    }));

  test('a machine with fewer processors takes jobs again when an operator resumes it', (t) =>
    told(t, cluster, async () => {
      await setEnvironment('clusteros-node-slurm', { HWLOC_SYNTHETIC: 'pack:1 core:1 pu:1' });
      await isIn(/^(drained|inval)/);
      await saysWhy(/Low CPUs/);
      await holder.must(['node-agent', 'slurm', 'resume', worker.name]);
      await takesJobs('with one processor');
      await setEnvironment('clusteros-node-slurm', {});
    }));

  test('a machine takes jobs with an empty disk, with room on it again, and by a new name', (t) =>
    told(t, cluster, async () => {
      const address = () => holder.must(['sinfo', '--noheader', `--nodes=${worker.name}`, '--format=%o']);
      const before = await address();
      await worker.powerCut();
      await worker.wipe();
      await worker.powerOn();
      await takesJobs('with an empty disk');
      assert.notEqual(await address(), before, 'its new identity has another mesh address');

      // A disk of its own, since containers share that of this machine. The agent sees what was mounted before it started.
      const ownDisk = [
        ...['cp --archive /var/spool /tmp/spool', 'mount -t tmpfs -o size=200m tmpfs /var/spool'],
        ...['cp --archive /tmp/spool/. /var/spool', 'fallocate --length 150m /var/spool/full'],
      ];
      await worker.must(['sh', '-c', ownDisk.join(' && ')]);
      await worker.must(['systemctl', 'restart', 'node-agent']);
      await isIn(/^drained/);
      await saysWhy(/the disk with .* is full/);
      await worker.must(['rm', '/var/spool/full']);
      await takesJobs('with room on its disk');

      await worker.writeFile(
        '/etc/systemd/system/node-agent.service.d/name.conf',
        '[Service]\nEnvironment=CLUSTEROS_NAME=renamed\n',
      );
      await worker.must(['systemctl', 'daemon-reload']);
      await worker.must(['systemctl', 'restart', 'node-agent']);
      await takesJobs('by its new name', 'renamed');
      await until('SLURM forgets its old name', async () =>
        assert.doesNotMatch(
          await holder.must(['sinfo', '--noheader', '--Node', '--format=%N']),
          new RegExp(worker.name),
        ),
      );
    }));
});

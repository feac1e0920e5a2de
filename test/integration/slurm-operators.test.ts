// needs: images, cpu 1, memory 2 GiB, deadlines
/** What operators do to the queue, in containers of the image, while jobs run that witness themselves. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import type { DockerCluster } from '../cluster/docker/cluster.ts';
import { holderOf } from '../cluster/leadership.ts';
import type { Machine } from '../cluster/machines.ts';
import { slurmCluster } from '../cluster/slurm/cluster.ts';
import { type Accepted, eachRanOnce, queueOn, submit } from '../cluster/slurm/ledger.ts';
import { told } from '../cluster/transcript.ts';
import { eventuallyHolds } from '../cluster/waits.ts';
import { depth } from '../depth.ts';

const ROLE = 'slurm-controller';
const LIMIT_MS = 240_000;
const SOON = { deadlineMs: LIMIT_MS, everyMs: 1_000 };

describe('SLURM for its operators', {
  skip: depth('settings of SLURM, a key rotation under jobs, a leaving node, GPUs', 4),
}, () => {
  let cluster: DockerCluster;
  let end: (() => Promise<void>) | undefined;
  const nodes = () => cluster.machines;
  const until = (sentence: string, check: () => Promise<void>) => eventuallyHolds(sentence, check, SOON);
  /** It has two graphics cards, as far as SLURM can see. */
  let withCards: Machine | undefined;

  before(async () => {
    ({ cluster, end } = await slurmCluster('coslurmops', '10.97.0.0/16'));
  });
  after(() => end?.());

  test('an invalid SLURM setting is reported, and valid ones apply while jobs run', (t) =>
    told(t, cluster, async () => {
      const holder = await holderOf(nodes(), ROLE);
      const { accepted } = await submit(holder, { prefix: 'settings', count: 4, seconds: 15 });
      const extra = '["KillWait=61", "NoSuchKey=1", "SchedulerType=sched/none"]';
      await setExtra(holder, extra);
      const { conditions } = await holder.until(
        'both wrong lines are shown',
        (status) => status.conditions.filter(({ code }) => code === 'slurm.setting-refused').length === 2,
        LIMIT_MS,
      );
      assert.match(JSON.stringify(conditions), /unrecognized key: NoSuchKey/);
      assert.match(JSON.stringify(conditions), /cannot find sched plugin|sched context/);
      assert.match(await holder.must(['scontrol', 'show', 'config']), /^KillWait +=.* 61 sec$/m);
      await setExtra(holder, '[]');
      await holder.until('nothing is wrong', (status) => status.state === 'ready', LIMIT_MS);
      await eachOnce(accepted);
    }));

  test('a key rotation neither loses nor repeats a job', (t) =>
    told(t, cluster, async () => {
      const [first] = nodes();
      assert.ok(first);
      const before = (await first.agentStatus()).cluster.keyFingerprint;
      const burst = submit(first, { prefix: 'key', count: 60, seconds: 1, pauseSeconds: 0.3 });
      await first.must(['node-agent', 'key', 'rotate', '--yes']);
      const { accepted } = await burst;
      assert.equal(accepted.length, 60);
      await eachOnce(accepted);
      await until('the key has changed', async () => {
        // An agent that restarts at the end of the change does not record it.
        const events = await Promise.all(nodes().map((machine) => machine.must(['node-agent', 'events'])));
        const last = events.map((text) => text.split('\n').slice(-8).join('\n'));
        assert.ok(/key\.rotated/.test(events.join()), last.join('\n'));
        for (const machine of nodes())
          assert.notEqual((await machine.agentStatus()).cluster.keyFingerprint, before, machine.name);
      });
      // Messages of a node with another key are dropped, and it does not repeat them.
      const log = ['journalctl', '--unit=clusteros-role-slurm-controller', '--output=cat', '--no-pager'];
      for (const machine of nodes()) {
        const lines = (await machine.must(log)).split('\n');
        assert.deepEqual(
          lines.filter((line) => /decode failed|authentication error/i.test(line)),
          [],
        );
      }
    }));

  test('a leaving node waits for its job, and takes jobs again when it returns', (t) =>
    told(t, cluster, async () => {
      const holder = await holderOf(nodes(), ROLE);
      const leaver = nodes().find((machine) => machine !== holder);
      assert.ok(leaver);
      const options = [`--nodelist=${leaver.name}`];
      const { accepted } = await submit(holder, { prefix: 'last', count: 1, seconds: 25, options });
      await until('it runs', async () => assert.match(`${await queueOn(holder)}`, /RUNNING/));
      const { stderr } = await leaver.exec(['node-agent', 'leave', '--yes', '--wait', '5m'], {
        timeoutMs: LIMIT_MS,
      });
      assert.match(stderr, new RegExp(`waiting for jobs on ${leaver.name}: ${accepted[0]?.job} `));
      await eachOnce(accepted, holder);
      const known = () => holder.must(['sinfo', '--noheader', '--Node', '--format=%N %T']);
      const gone = async () => assert.doesNotMatch(await known(), new RegExp(leaver.name));
      await until('SLURM forgets it', gone);
      // Harmless devices in the place of cards: a container may not make others.
      await leaver.must(['ln', '--symbolic', '/dev/full', '/dev/nvidia0']);
      await leaver.must(['ln', '--symbolic', '/dev/random', '/dev/nvidia1']);
      await leaver.must(['node-agent', 'join', holder.address]);
      const back = async () => assert.match(await known(), new RegExp(`${leaver.name} idle`));
      await until('it takes jobs again', back);
      withCards = leaver;
    }));

  test('a node finds its GPUs, and a job can open only those it requested', (t) =>
    told(t, cluster, async () => {
      assert.ok(withCards);
      const { name } = withCards;
      const [other] = nodes().filter((machine) => machine !== withCards);
      assert.ok(other);
      const cards = ['sinfo', '--noheader', '--Node', `--nodes=${name}`, '--format=%G'];
      assert.equal((await other.must(cards)).trim(), 'gpu:2');
      const look = 'for card in 0 1; do head -c 1 /dev/nvidia$card >/dev/null && echo open; done; true';
      const opened = async (...options: readonly string[]) =>
        (await other.must(['srun', `--nodelist=${name}`, ...options, 'sh', '-c', look])).trim().split('\n');
      assert.deepEqual(await opened('--gpus=1'), ['open']);
      assert.deepEqual(await opened('--gres=gpu:2'), ['open', 'open']);
      assert.deepEqual(await opened(), ['']);
      const { stderr } = await other.exec(['sbatch', '--gpus=3', '--wrap=true']);
      assert.match(stderr, /Requested node configuration is not available/);
    }));

  /** Of the node that holds the controller: its settings count. */
  async function setExtra(machine: Machine, extra: string): Promise<void> {
    const file = '/etc/clusteros/node.yaml';
    const before = await machine.readText(file);
    await machine.writeFile(file, before.replace(/^( +extra:).*$/m, `$1 ${extra}`));
  }

  /** @param member that answers: one that has left has no queue */
  async function eachOnce(accepted: readonly Accepted[], member = nodes()[0]): Promise<void> {
    assert.ok(member);
    await eachRanOnce(nodes(), accepted, member);
  }
});

// needs: images, cpu 1.5, memory 4 GiB, deadlines, heavy
/** Real agents, etcd and SLURM in containers that restart. Their disks are a stand-in: see stand-in-slots.sh. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { settled } from '../cluster/forming.ts';
import { slurmCluster } from '../cluster/slurm/cluster.ts';
import { eachRanOnce, submit } from '../cluster/slurm/ledger.ts';
import { told } from '../cluster/transcript.ts';
import { eventually } from '../cluster/waits.ts';
import { depth } from '../depth.ts';
import { ROOT } from '../images.ts';

const skip = depth('four containers take their turns in an upgrade and a rollback, under jobs', 4);
const WAIT = { deadlineMs: 600_000, everyMs: 2_000 };
const PREPARE = `mv /usr/bin/systemd-run /usr/bin/systemd-run.real; cat >/usr/bin/systemd-run; chmod +x /usr/bin/systemd-run
echo 'd /run/clusteros/state' >/etc/tmpfiles.d/slots.conf; mkdir /run/clusteros/state; touch /etc/bad-image; systemctl restart node-agent`;

test('a bad image stops the upgrade; then all nodes go there and back, and each job runs once', {
  skip,
}, async (t) => {
  const { cluster, engine, end } = await slurmCluster('cosorder', '10.96.0.0/16', { nodes: 4 });
  t.after(end);
  const { machines } = cluster;
  const [first] = machines;
  const upgrade = (...words) => first.must(['node-agent', 'upgrade', ...words], { timeoutMs: 120_000 });
  const accepted = [];
  let [round, last] = [0, ''];
  const until = (pattern) =>
    eventually(
      `${pattern}`,
      async () => {
        const node = machines[++round % machines.length];
        const shown = await node.must(['node-agent', 'upgrade', 'status']);
        if (shown !== last) console.log(shown);
        last = shown;
        if (pattern.test(shown)) return shown;
        const burst = await submit(node, { prefix: `r${round}-`, count: 1, seconds: 3 });
        accepted.push(...burst.accepted.filter(({ job }) => /^\d+$/.test(job)));
        throw new Error(shown);
      },
      WAIT,
    );

  await told(t, cluster, async () => {
    const input = readFileSync(`${ROOT}/test/upgrade/stand-in-slots.sh`);
    for (const machine of machines) {
      await engine.run(['update', '--restart=unless-stopped', machine.node.container]);
      await machine.must(['sh', '-ec', PREPARE], { input, timeoutMs: 120_000 });
    }
    const voters = async () => (await settled(machines, WAIT))[0].consensus.voters.toSorted();
    const before = await voters();
    await engine.run([
      'cp',
      `${ROOT}/build/assemble/upgrade/testdata/format-1`,
      `${first.node.container}:/bundle`,
    ]);
    await first.must(['node-agent', 'slurm', 'drain', 'node4', '--reason', 'mine']);

    await upgrade('start', '/bundle');
    await until(/is stopped: 0 of 4 nodes done\nstopped by node\d: it returned to its old image/);
    for (const machine of machines) await machine.must(['rm', '/etc/bad-image']);
    const long = (
      await first.must([
        'sbatch',
        '--parsable',
        '-w',
        'node2',
        '--mem=10',
        '-o',
        '/dev/null',
        '--wrap=sleep 900',
      ])
    ).trim();
    await eventually(
      'the long job runs',
      async () => (await first.must(['squeue', '-h', '-t', 'R', '-j', long])) !== '',
      WAIT,
    );
    await upgrade('resume');
    await until(new RegExp(`node2 .* draining +waiting for job ${long}\\n`));
    await first.must(['scancel', long]);
    await until(/upgrade to b is done: 4 of 4/);
    await upgrade('rollback', '--yes');
    await until(/rollback from b is done: 4 of 4/);

    await eachRanOnce(machines, accepted, first);
    t.diagnostic(`${accepted.length} jobs, the last with the id ${accepted.at(-1).job}`);
    const drains = () => first.must(['sinfo', '--list-reasons', '--noheader', '--format=%N %E']);
    await eventually(
      "only the operator's drain is left",
      async () => (await drains()).trim() === 'node4 mine',
      WAIT,
    );
    await first.must(['node-agent', 'slurm', 'resume', 'node4']);
    assert.deepEqual(await voters(), before);
  });
});

// needs: images, cpu 1, memory 3 GiB, deadlines, heavy
/** What SLURM remembers of its jobs, in containers of an image with the layer `accounting`. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import * as path from 'node:path';
import { test } from 'node:test';
import { clock } from '../../build/host.ts';
import type { DockerMachine } from '../cluster/docker/machine.ts';
import { settled } from '../cluster/forming.ts';
import { holderOf } from '../cluster/leadership.ts';
import type { Machine } from '../cluster/machines.ts';
import { slurmCluster } from '../cluster/slurm/cluster.ts';
import { POWER, stopCopying } from '../cluster/slurm/faults.ts';
import { eachRanOnce, submit } from '../cluster/slurm/ledger.ts';
import { told } from '../cluster/transcript.ts';
import { eventuallyHolds } from '../cluster/waits.ts';
import { depth } from '../depth.ts';
import { buildWithCli } from '../images.ts';

const ROLE = 'slurm-accounting';
const DEFINITION = `name: cosaccounting
layers: { accounting: true }
node:
  workloads:
    slurm-controller:
      extra: [AccountingStorageEnforce=limits]
`;
const SOON = { deadlineMs: 300_000, everyMs: 2_000 };
const ALICE = ['setpriv', '--reuid=20001', '--regid=20001', '--clear-groups'] as const;

async function moveAccounting(nodes: readonly DockerMachine[], to: DockerMachine) {
  if ((await holderOf(nodes, ROLE)) !== to)
    await to.must(['node-agent', 'role', 'move', ROLE, to.name], { timeoutMs: 150_000 });
  await eventuallyHolds('slurmdbd answers', () => to.must(['sacct']), SOON);
}

/** slurmctld has saved no users yet: without slurmdbd the next one would crash, or refuse to put the job back. */
async function assertBothRolesMove(nodes: readonly DockerMachine[]) {
  const holder = await holderOf(nodes, 'slurm-controller');
  const from = nodes.find((machine) => machine !== holder) ?? assert.fail();
  // By then other nodes have the last changes of the database.
  await clock.pause(3_000);
  await stopCopying(holder);
  const options = [`--exclude=${holder.name}`];
  const { accepted } = await submit(from, { prefix: 'both', count: 3, seconds: 0, options });
  await POWER.strike(holder, nodes);
  await eachRanOnce(nodes, accepted, from);
  await POWER.mend(holder);
  await settled(nodes, SOON);
  for (const node of nodes)
    assert.doesNotMatch(await node.must(['journalctl', '-u', 'clusteros-role-slurm-controller']), /SEGV/);
}

/** The database hears of jobs that the next controller lacks, and records them a second time. */
async function assertNoRecordStaysOpen(nodes: readonly DockerMachine[]) {
  await settled(nodes, SOON);
  const holder = await holderOf(nodes, 'slurm-controller');
  const from = nodes.find((machine) => machine !== holder) ?? assert.fail();
  await moveAccounting(nodes, from);
  const records = (...options: string[]) =>
    from.must(['sacct', '--allusers', '--noheader', '--parsable2', '--name=cut1,tasks1', ...options]);
  const options = [`--exclude=${holder.name}`];
  await stopCopying(holder);
  await submit(from, { prefix: 'cut', count: 1, seconds: 15, options });
  await submit(from, { prefix: 'tasks', count: 1, seconds: 15, options: [...options, '--array=1-2'] });
  const haveBegun = async () =>
    assert.equal(await records('--allocations', '--format=State'), 'RUNNING\n'.repeat(3));
  await eventuallyHolds('the database has the jobs', haveBegun, { ...SOON, everyMs: 100 });
  await POWER.strike(holder, nodes);
  await POWER.mend(holder);
  const areClosed = async () => {
    const states = (await records('--allocations', '--duplicates', '--format=State')).trim().split('\n');
    assert.deepEqual(states.sort(), [...Array(3).fill('COMPLETED'), ...Array(3).fill('REQUEUED')]);
    assert.equal(await records('--allocations', '--format=State'), 'COMPLETED\n'.repeat(3));
    assert.doesNotMatch(await records('--duplicates', '--format=JobID,End'), /Unknown/);
  };
  await eventuallyHolds('the first record of each job has ended', areClosed, SOON);
}

test('jobs continue without accounting, and sacct later shows all of them', {
  skip: depth('accounting in containers, its machine without power', 5),
}, async (t) => {
  const folder = mkdtempSync(path.join(tmpdir(), 'cos-accounting-'));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  writeFileSync(path.join(folder, 'cluster.yaml'), DEFINITION);
  const built = await buildWithCli({
    output: folder,
    cwd: folder,
    args: ['--base', 'debian-13', '--target', 'docker'],
  });
  const { cluster, end } = await slurmCluster('cosaccounting', '10.97.0.0/16', { built });
  t.after(end);
  const nodes = cluster.machines;
  const runs = async (from: Machine, prefix: string) => {
    // Not on a machine that has no power, as long as SLURM does not know.
    const options = [`--nodelist=${from.name}`];
    const { accepted } = await submit(from, { prefix, count: 3, seconds: 1, options });
    assert.equal(accepted.length, 3);
  };
  const shows = (from: Machine, ...prefixes: readonly string[]) =>
    eventuallyHolds(
      `sacct shows the jobs ${prefixes.join(', ')} as completed`,
      async () => {
        const shown = await from.must(
          [
            'sacct',
            '--allusers',
            '--allocations',
            '--noheader',
            '--parsable2',
            '--format=JobName,Account,State',
          ],
          { timeoutMs: 60_000 },
        );
        const ended = prefixes.flatMap((prefix) =>
          [1, 2, 3].map((number) => `${prefix}${number}|lab|COMPLETED`),
        );
        assert.deepEqual(shown.split('\n').filter(Boolean).sort(), ended.sort());
      },
      SOON,
    );

  await told(t, cluster, async () => {
    await eventuallyHolds(
      'slurmctld accounts for its jobs',
      async () => {
        const shown = await nodes[0]?.must(['scontrol', 'show', 'config']);
        assert.match(shown ?? '', /^AccountingStorageType\s*= accounting_storage\/slurmdbd$/m);
      },
      SOON,
    );
    const manage = (...words: readonly string[]) => nodes[0]?.must(['sacctmgr', '--immediate', ...words]);
    await moveAccounting(nodes, await holderOf(nodes, 'slurm-controller'));
    await manage('add', 'account', 'lab');
    await manage('add', 'user', 'alice', 'account=lab');
    await assertBothRolesMove(nodes);

    const from = await holderOf(nodes, 'slurm-controller');
    const first = await holderOf(nodes, ROLE);
    const second = nodes.find((machine) => machine !== from && machine !== first);
    assert.ok(second);
    await from.must(['node-agent', 'role', 'move', ROLE, second.name], { timeoutMs: 150_000 });
    await runs(from, 'before');
    await shows(from, 'both', 'before');

    await second.powerCut();
    await runs(from, 'meanwhile');
    await shows(from, 'both', 'before', 'meanwhile');

    const next = await holderOf(
      nodes.filter(({ on }) => on),
      ROLE,
    );
    await next.must(['systemctl', 'kill', '--signal=KILL', 'clusteros-role-slurm-database']);
    await runs(from, 'later');
    await shows(from, 'both', 'before', 'meanwhile', 'later');

    await second.powerOn();
    await assertNoRecordStaysOpen(nodes);

    await settled(nodes, SOON);
    await manage('modify', 'user', 'alice', 'set', 'maxsubmitjobs=0');
    const { stderr } = await from.exec([...ALICE, 'sbatch', '--wrap=true']);
    assert.match(stderr, /job submit limit/);
  });
});

// needs: images, cpu 1, memory 3 GiB, deadlines
/** An operator restarts machines and daemons, in containers of the image, while jobs come and go. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import * as path from 'node:path';
import { test } from 'node:test';
import { holderOf } from '../cluster/leadership.ts';
import { slurmCluster } from '../cluster/slurm/cluster.ts';
import { POWER_UNCOPIED, signalSlurmd } from '../cluster/slurm/faults.ts';
import { type Accepted, drained, eachRanOnce, queueOn, submit } from '../cluster/slurm/ledger.ts';
import { QUICK_BACKFILL, runRounds } from '../cluster/slurm/rounds.ts';
import { told } from '../cluster/transcript.ts';
import { eventuallyHolds } from '../cluster/waits.ts';
import { depth } from '../depth.ts';
import { buildWithCli } from '../images.ts';

const LONG = { timeoutMs: 300_000 };
const SOON = { deadlineMs: 120_000, everyMs: 1_000 };

test('each job runs once while all machines and agents restart in turn', {
  skip: depth('restarts of all machines under load', 8),
}, async (t) => {
  const { cluster, end } = await slurmCluster('cosslurmroll', '10.98.0.0/16');
  t.after(end);
  await told(t, cluster, async () => {
    const { machines } = cluster;
    const accepted: Accepted[] = [];
    const underLoad = async (prefix: string, from: (typeof machines)[number], work: () => Promise<void>) => {
      const burst = submit(from, { prefix, count: 60, seconds: 2, pauseSeconds: 0.3 });
      await work();
      const { accepted: taken, refusals } = await burst;
      t.diagnostic(`${prefix}: ${taken.length} jobs, ${refusals.length} lines of refusals`);
      assert.equal(taken.length, 60);
      accepted.push(...taken);
    };
    for (const [index, machine] of machines.entries()) {
      const from = machines[(index + 1) % machines.length];
      assert.ok(from);
      const options = [`--nodelist=${machine.name}`];
      await drained(from);
      accepted.push(
        ...(await submit(from, { prefix: `long${index}x`, count: 1, seconds: 15, options })).accepted,
      );
      await eventuallyHolds('it runs', async () => assert.match(`${await queueOn(from)}`, /RUNNING/), SOON);
      await underLoad(`restart${index}x`, from, async () => {
        // Nobody drains or resumes it.
        await machine.restart();
        const state = ['sinfo', '--noheader', `--nodes=${machine.name}`, '--format=%T'];
        await eventuallyHolds(
          `${machine.name} takes jobs again`,
          async () => assert.match(await from.must(state), /^(idle|mixed|allocated)$/m),
          SOON,
        );
      });
    }
    const [first] = machines;
    assert.ok(first);
    await underLoad('agents', first, async () => {
      for (const machine of machines) await machine.must(['systemctl', 'restart', 'node-agent'], LONG);
    });
    await eachRanOnce(machines, accepted, first);
  });
});

test('jobs whose launch is lost when slurmctld restarts in order run once, under their numbers', {
  skip: depth('launches that slurmctld drops', 3),
}, async (t) => {
  const { cluster, end } = await slurmCluster('cosslurmsent', '10.98.0.0/16', { extra: [QUICK_BACKFILL] });
  t.after(end);
  await told(t, cluster, async () => {
    const { machines } = cluster;
    const holder = await holderOf(machines, 'slurm-controller');
    const [deaf, other] = machines.filter((machine) => machine !== holder);
    assert.ok(deaf && other);
    const accepted: Accepted[] = [];
    const add = async (prefix: string, seconds: number, ...options: string[]) =>
      accepted.push(...(await submit(holder, { prefix, count: 1, seconds, options })).accepted);
    await add('sent', 40, `--nodelist=${other.name}`);
    // The real gap lasts some ms. These launches wait in a socket until their slurmctld and their slurmd are gone.
    await signalSlurmd(deaf, 'STOP');
    // Two parts, of which the first runs the script.
    await add('parts', 1, `--nodelist=${deaf.name}`, ':', '--mem=10', `--nodelist=${other.name}`);
    await add('task', 1, `--nodelist=${deaf.name}`, '--array=3');
    await add('after', 1, `--dependency=afterok:${accepted[1]?.job}`);
    const running = async () => assert.equal(`${await queueOn(holder)}`.match(/RUNNING/g)?.length, 4);
    // slurmctld itself gives a launch up after 10 s.
    await eventuallyHolds('three jobs are launched', running, { ...SOON, everyMs: 200 });
    await holder.must(['scontrol', 'reconfigure'], LONG);
    await signalSlurmd(deaf, 'KILL');
    // Only the journal tells then what the node has seen.
    await deaf.must(['systemctl', 'restart', 'node-agent'], LONG);
    await eachRanOnce(machines, accepted, holder);
    const shown = await holder.must(['scontrol', 'show', 'job', `${accepted[1]?.job}`]);
    assert.match(shown, /JobState=COMPLETED .* Requeue=0 Restarts=1 /s);
  });
});

test('after a power cut of the controller, sacct and scontrol know each job by its number', {
  skip: depth('a power cut of controller and accounting', 4),
}, async (t) => {
  const folder = mkdtempSync(path.join(tmpdir(), 'cos-accounted-'));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  writeFileSync(path.join(folder, 'cluster.yaml'), 'name: cosaccounted\nlayers: { accounting: true }\n');
  const args = ['--base', 'debian-13', '--target', 'docker'];
  const built = await buildWithCli({ output: folder, cwd: folder, args });
  const options = { built, extra: [QUICK_BACKFILL], timers: 'fast' } as const;
  const { cluster, end } = await slurmCluster('cosaccounted', '10.98.0.0/16', options);
  t.after(end);
  await told(t, cluster, async () => {
    const { machines } = cluster;
    const database = await holderOf(machines, 'slurm-accounting');
    const accounts = async () =>
      assert.match(await database.must(['scontrol', 'show', 'config']), /accounting_storage\/slurmdbd/);
    await eventuallyHolds('slurmctld accounts for its jobs', accounts, SOON);
    if ((await holderOf(machines, 'slurm-controller')) !== database)
      await database.must(['node-agent', 'role', 'move', 'slurm-controller', database.name], LONG);
    const steps = await runRounds(machines, [{ fault: POWER_UNCOPIED, afterMs: 1_000 }], (line) =>
      t.diagnostic(line),
    );
    for (const { job, tag } of steps) {
      const [state, code] = tag.includes('failing') ? ['FAILED', 3] : ['COMPLETED', 0];
      const shown = await database.must(['scontrol', '--oneliner', 'show', 'job', job]);
      assert.match(shown, new RegExp(`JobName=${tag} .* JobState=${state} .* ExitCode=${code}:0 `));
      const sacct = [
        'sacct',
        '--allocations',
        '--noheader',
        '--parsable2',
        '--format=State,ExitCode',
        `--jobs=${job}`,
      ];
      const isAccounted = async () =>
        assert.deepEqual(
          new Set((await database.must(sacct)).trim().split('\n')),
          new Set([`${state}|${code}:0`]),
        );
      await eventuallyHolds(`sacct shows job ${job} as ${state}`, isAccounted, {
        ...SOON,
        deadlineMs: 60_000,
      });
    }
  });
});

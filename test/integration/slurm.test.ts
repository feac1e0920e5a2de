// needs: images, cpu 1, memory 3 GiB, deadlines
/**
 * A batch system that nobody configured, in containers of the image: jobs as their users know them, and a queue that
 * survives its controller. Every job witnesses itself (test/cluster/slurm/ledger.ts).
 */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { clock } from '../../build/host.ts';
import { chance } from '../chance.ts';
import type { DockerCluster } from '../cluster/docker/cluster.ts';
import { holderOf } from '../cluster/leadership.ts';
import { slurmCluster } from '../cluster/slurm/cluster.ts';
import { CRASH, FAULTS, POWER_UNCOPIED, signalSlurmd } from '../cluster/slurm/faults.ts';
import {
  assertCancelHolds,
  assertHeldJobIsFreed,
  assertLateHandOver,
  assertSecondCrashLosesNothing,
  assertUnansweredExitCounts,
  assertUnsavedNodeGetsItsJobs,
  assertWaitOutlastsCrash,
} from '../cluster/slurm/hand-over.ts';
import { type Accepted, drained, queueOn, readLedger, submit } from '../cluster/slurm/ledger.ts';
import { upgradeSlurm } from '../cluster/slurm/newer-packages.ts';
import { assertSubmittedAsUsers } from '../cluster/slurm/own-jobs.ts';
import { QUICK_BACKFILL, runRounds } from '../cluster/slurm/rounds.ts';
import { told } from '../cluster/transcript.ts';
import { eventually } from '../cluster/waits.ts';
import { depth, howMany } from '../depth.ts';

const NODES = 3;
const ROLE = 'slurm-controller';
const ROUNDS = howMany(1, 30, 'faults of the machine with the controller', 13);
/** What the sum of a slow disk and two busy processors may take. */
const LIMIT_MS = 300_000;
const SOON = { deadlineMs: LIMIT_MS, everyMs: 1_000 };
/** SLURM saves what runs at most this late, so that a job which began later begins again. */
const SAVED_MS = 8_000;

/** Two tasks, on the port of PyTorch. */
const MEET = `import socket, time
if socket.gethostname() == 'node1':
    socket.create_server(('', 29500)).accept()
    print('met')
else:
    while socket.socket().connect_ex(('node1', 29500)) == 111:
        time.sleep(0.1)
`;

describe('SLURM on unconfigured machines', () => {
  let cluster: DockerCluster;
  let end: (() => Promise<void>) | undefined;
  const nodes = () => cluster.machines;
  const [alice, here] = [
    ['setpriv', '--reuid=20001', '--regid=20001', '--clear-groups'],
    { timeoutMs: 120_000 },
  ];

  before(async () => {
    ({ cluster, end } = await slurmCluster('cosslurm', '10.95.0.0/16', {
      extra: [QUICK_BACKFILL],
      timers: 'fast',
    }));
  });
  after(() => end?.());

  test('every node runs jobs, and exceeding the memory limit ends only that job', (t) =>
    told(t, cluster, async () => {
      const [first, second] = nodes();
      assert.ok(first && second);
      const names = await first.must([...alice, 'srun', `--nodes=${NODES}`, 'hostname'], here);
      assert.deepEqual(names.trim().split('\n').sort(), ['node1', 'node2', 'node3']);
      const other = second.must([...alice, 'srun', '--nodelist=node2', '--mem=50', 'sleep', '5'], here);
      const greedy = ['perl', '-e', 'my $x = "x" x 300_000_000; sleep 1'];
      const refused = await first.exec([...alice, 'srun', '--nodelist=node2', '--mem=50', ...greedy], here);
      assert.notEqual(refused.code, 0);
      assert.match(refused.stderr, /oom|killed/i);
      await other;
    }));

  test('an account with a chosen id changes its own password, and its tasks meet on any port', (t) =>
    told(t, cluster, async () => {
      const [first, second, third] = nodes();
      const add = 'node-agent user add first.last --uid 3417 --gid 100 --password';
      await first.must(add.split(' '), { ...here, input: 'first choice\n' });
      const typed = (line, input = '') =>
        second.exec(['su', '-', 'first.last', '-c', line], { ...here, input });
      const hash = () => third.must(['getent', 'shadow', 'first.last']);
      const before = await hash();
      assert.match((await typed('passwd', 'wrong\nsecond choice\n')).stderr, /current password is wrong/);
      assert.equal((await typed('passwd', 'first choice\nsecond choice\n')).code, 0);
      assert.notEqual(await hash(), before);
      assert.equal((await typed('chsh -s /bin/sh')).code, 0);
      assert.match(await third.must(['getent', 'passwd', '3417']), /^first\.last:x:3417:100:.*:\/bin\/sh$/m);
      const met = await typed('srun -D/tmp -wnode1,node3 timeout 60 python3 -', MEET);
      assert.equal(met.stdout, 'met\n', met.stderr);
    }));

  test('moving the controller loses nothing, and running jobs continue', (t) =>
    told(t, cluster, async () => {
      const holder = await holderOf(nodes(), ROLE);
      const target = nodes().find((machine) => machine !== holder);
      assert.ok(target);
      const burst = submit(target, { prefix: 'moved', count: 20, seconds: 3, pauseSeconds: 0.2 });
      await target.must(['node-agent', 'role', 'move', ROLE, target.name], { timeoutMs: 150_000 });
      const { accepted, refusals } = await burst;
      t.diagnostic(`${refusals.length} lines of refusals: ${refusals.slice(0, 4).join('; ')}`);
      assert.equal(accepted.length, 20);
      const pauses = accepted.map(({ atMs }, index) => atMs - (accepted[index - 1]?.atMs ?? atMs));
      t.diagnostic(`the longest pause between two submissions: ${Math.max(...pauses)} ms`);
      await allEnded();
      assert.deepEqual(await eachOnce(accepted), []);
    }));

  test(
    'no job is lost when a second crash interrupts the recovery from the first',
    {
      skip: depth('a crash while the queue is put right', 3),
    },
    (t) => told(t, cluster, () => assertSecondCrashLosesNothing(nodes())),
  );

  test(
    'a job that is cancelled while the queue lacks it does not come back',
    { skip: depth('a cancel during a recovery', 1) },
    (t) => told(t, cluster, () => assertCancelHolds(nodes())),
  );

  test(
    'a node whose agent is away during a recovery hands its jobs over when it returns',
    { skip: depth('jobs that come after a recovery', 2) },
    (t) => told(t, cluster, () => assertLateHandOver(nodes())),
  );

  test(
    'jobs that name a node which the saved state lacks are put back',
    { skip: depth('a crash after a node has joined', 1) },
    (t) => told(t, cluster, () => assertUnsavedNodeGetsItsJobs(nodes())),
  );

  test(
    'sbatch --wait exits with the code of a job that was put back',
    { skip: depth('a crash while sbatch waits', 1) },
    (t) => told(t, cluster, () => assertWaitOutlastsCrash(nodes())),
  );

  test(
    'a job whose exit the lost controller never answered completes',
    { skip: depth('a crash during the report of an exit', 1) },
    (t) => told(t, cluster, () => assertUnansweredExitCounts(nodes())),
  );

  test(
    'a job that the recovery holds is freed when its node fails',
    { skip: depth('a power cut of a node during a recovery', 3) },
    (t) => told(t, cluster, () => assertHeldJobIsFreed(nodes())),
  );

  test(
    'jobs whose launch is on its way when the controller crashes run once',
    {
      skip: depth('a crash during a launch', 1),
    },
    (t) =>
      told(t, cluster, async () => {
        const holder = await holderOf(nodes(), ROLE);
        const [slow, other] = nodes().filter((machine) => machine !== holder);
        assert.ok(slow && other);
        const accepted: Accepted[] = [];
        const add = async (prefix: string, ...options: string[]) =>
          accepted.push(...(await submit(holder, { prefix, count: 1, seconds: 1, options })).accepted);
        await add('before');
        await allEnded();
        await Promise.all([slow, other].map((it) => signalSlurmd(it, 'STOP')));
        await add('plain', `--nodelist=${slow.name}`, `--dependency=afterok:${accepted[0]?.job}`);
        await add('task', `--nodelist=${slow.name}`, '--array=3');
        await add('requeued', `--nodelist=${other.name}`, '--requeue');
        await add('after', `--dependency=afterok:${accepted[1]?.job}:${accepted[2]?.job}`);
        // slurmctld itself gives a launch up after 10 s.
        await clock.pause(6_000);
        await CRASH.strike(holder, nodes());
        await eventually('the queue answers', () => queueOn(slow), SOON);
        await Promise.all([slow, other].map((it) => signalSlurmd(it, 'CONT')));
        await allEnded();
        assert.deepEqual(await eachOnce(accepted), []);
      }),
  );

  test(
    'a long job that began just before a crash runs to its end once',
    { skip: depth('a crash after a launch', 2) },
    (t) =>
      told(t, cluster, async () => {
        const holder = await holderOf(nodes(), ROLE);
        const options = [`--exclude=${holder.name}`];
        await clock.pause(SAVED_MS);
        // SLURM saves the first at once, and then nothing for five seconds.
        await submit(holder, { prefix: 'young', count: 3, seconds: 30, pauseSeconds: 0.7, options });
        await CRASH.strike(holder, nodes());
        await eventually('the queue answers', () => queueOn(holder), SOON);
        await allEnded();
        const seen = [...(await readLedger(nodes()))].filter(([tag]) => tag.startsWith('young'));
        t.diagnostic(JSON.stringify(seen));
        assert.deepEqual(
          seen.map(([, { ends }]) => ends.length),
          [1, 1, 1],
        );
      }),
  );

  test(
    'jobs continue while SLURM is upgraded within its series on all machines',
    {
      skip: depth('an upgrade of SLURM under load', 4),
    },
    (t) =>
      told(t, cluster, async () => {
        const [first] = nodes();
        assert.ok(first);
        const { accepted: long } = await submit(first, { prefix: 'long', count: 3, seconds: 90 });
        const burst = submit(first, { prefix: 'upgrade', count: 60, seconds: 2, pauseSeconds: 0.5 });
        for (const machine of nodes()) await upgradeSlurm(machine);
        await first.must(['scontrol', 'reconfigure'], here);
        const { accepted, refusals } = await burst;
        t.diagnostic(`${refusals.length} lines of refusals: ${refusals.slice(0, 4).join('; ')}`);
        await allEnded();
        assert.deepEqual(await eachOnce([...long, ...accepted], [...long, ...accepted]), []);
        for (const machine of nodes()) {
          const programs = await machine.must(['sh', '-c', 'readlink /proc/[0-9]*/exe | grep /slurm']);
          assert.match(programs, /slurmd-wlm$/m);
          assert.doesNotMatch(programs, /deleted/, `${machine.name} runs the former program`);
        }
      }),
  );

  test('after a crash jobs are submitted again as their users, never as root', (t) =>
    told(t, cluster, async () => assertSubmittedAsUsers(await holderOf(nodes(), ROLE), nodes())));

  test(`each accepted job runs once when the controller or its machine fails, in ${ROUNDS} rounds`, (t) =>
    told(t, cluster, async () => {
      const random = chance(t);
      const rounds = Array.from({ length: ROUNDS }, (_, at) => ({
        fault: at === 0 ? POWER_UNCOPIED : random.pick([POWER_UNCOPIED, ...FAULTS]),
        afterMs: 200 + random.below(1_800),
      }));
      await runRounds(nodes(), rounds, (line) => t.diagnostic(line));
    }));

  async function allEnded(): Promise<void> {
    const any = nodes().find(({ on }) => on);
    assert.ok(any);
    await drained(any);
  }

  /** @param unbroken must have gone on without a second begin. @returns those that never ran */
  async function eachOnce(
    accepted: readonly Accepted[],
    unbroken: readonly Accepted[] = [],
  ): Promise<readonly Accepted[]> {
    const ledger = await readLedger(nodes());
    const numbers = accepted.map(({ job }) => job);
    assert.equal(new Set(numbers).size, numbers.length, 'no number was given twice');
    const twice = accepted.filter(({ tag }) => (ledger.get(tag)?.begins.length ?? 0) > 1);
    assert.deepEqual(twice, [], 'no job began twice');
    for (const { tag } of unbroken)
      assert.equal(ledger.get(tag)?.begins.length, 1, `${tag} was not disturbed`);
    return accepted.filter(({ tag }) => (ledger.get(tag)?.ends.length ?? 0) === 0);
  }
});

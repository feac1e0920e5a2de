// needs: images, cpu 1, memory 3 GiB, deadlines
/** Users who submit more jobs than SLURM can take, in containers of the image. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { clock } from '../../build/host.ts';
import { holderOf, roleIn } from '../cluster/leadership.ts';
import type { Machine } from '../cluster/machines.ts';
import { slurmCluster } from '../cluster/slurm/cluster.ts';
import { eachRanOnce, queueOn, submit } from '../cluster/slurm/ledger.ts';
import { told } from '../cluster/transcript.ts';
import { eventually } from '../cluster/waits.ts';
import { depth } from '../depth.ts';

const ROLE = 'slurm-controller';
/** On each node: so many loops that submit as fast as sbatch answers. */
const [LOOPS, JOBS] = [8, 50];
/** A disk that all nodes share may cost the controller its lease meanwhile: then another node continues. */
const SOON = { deadlineMs: 300_000, everyMs: 1_000 };
/** slurmctld used 40 MB with 1,200 jobs. */
const MEMORY_MB = 200;
const [ARRAYS, TASKS] = [21, 1_000];

test('each job of a flood from all nodes runs once, and a full queue refuses more', {
  skip: depth('more submissions than slurmctld can take, and a full queue', 5),
}, async (t) => {
  const { cluster, end } = await slurmCluster('cosslurmflood', '10.99.0.0/16');
  t.after(end);
  const { machines } = cluster;
  await told(t, cluster, async () => {
    const holder = await holderOf(machines, ROLE);
    const roleNow = async () => roleIn(await holder.agentStatus(), ROLE);
    const before = await roleNow();
    const other = machines.find((machine) => machine !== holder);
    assert.ok(other);

    const startMs = clock.monotonicMs();
    let isOver = false;
    const flood = Promise.all(
      machines.flatMap((machine) =>
        Array.from({ length: LOOPS }, (_, loop) =>
          submit(machine, { prefix: `${machine.name}x${loop}x`, count: JOBS, seconds: 0 }),
        ),
      ),
    ).finally(() => {
      isOver = true;
    });
    const seen: { answerMs: number; slurmctldMb: number; agentMb: number; lagSeconds: number }[] = [];
    while (!isOver) {
      const askedMs = clock.monotonicMs();
      await eventually('the queue answers', () => queueOn(other), SOON);
      const answerMs = clock.monotonicMs() - askedMs;
      const lagSeconds = (await roleNow())?.replica?.lagSeconds ?? 0;
      const [slurmctldMb, agentMb] = [
        await memoryOf('slurmctld', machines),
        await memoryOf('node-agent', machines),
      ];
      seen.push({ answerMs, slurmctldMb, agentMb, lagSeconds });
    }
    const bursts = await flood;
    const accepted = bursts.flatMap((burst) => burst.accepted);
    const seconds = (clock.monotonicMs() - startMs) / 1_000;
    const most = (key: keyof (typeof seen)[number]) => Math.max(...seen.map((each) => each[key]));
    t.diagnostic(
      `${accepted.length} jobs accepted in ${seconds.toFixed(0)} s; at most: squeue ${most('answerMs').toFixed(0)} ms, ` +
        `slurmctld ${most('slurmctldMb').toFixed(0)} MB, agent ${most('agentMb').toFixed(0)} MB, ` +
        `copies ${most('lagSeconds').toFixed(1)} s behind; ${bursts.flatMap(({ refusals }) => refusals).length} lines ` +
        `of refusals; the controller ${(await roleNow())?.since === before?.since ? 'stayed' : 'moved'}`,
    );
    assert.equal(accepted.length, machines.length * LOOPS * JOBS);
    assert.ok(most('slurmctldMb') > 0 && most('slurmctldMb') < MEMORY_MB);
    await eachRanOnce(machines, accepted, other);

    const array = ['sbatch', '--hold', '--output=/dev/null', `--array=1-${TASKS}`, '--wrap=true'];
    const answers: string[] = [];
    for (let count = 0; count < ARRAYS; count += 1)
      answers.push((await other.exec(['timeout', '5', ...array])).stderr);
    assert.match(answers.at(-1) ?? '', /temporarily unable to accept job, sleeping and retrying/);
    await other.must(['scancel', '--state=PENDING', '--user=root']);
    await other.must(array);
  });
});

/** Of the greatest process that runs this program, on any machine: the controller may move. */
async function memoryOf(program: string, machines: readonly Machine[]): Promise<number> {
  const shown = (
    await Promise.all(machines.map((it) => it.must(['ps', '-ww', '-e', '-o', 'rss=,args='])))
  ).join('\n');
  const sizes = [...shown.matchAll(/^ *(\d+) (\S+)/gm)].filter(([, , path = '']) => path.endsWith(program));
  return Math.max(...sizes.map(([, size]) => Number(size))) / 1024;
}

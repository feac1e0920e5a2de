/**
 * slurmctld drops the messages that it has not sent yet when it stops or takes a new configuration, also in order (24.11:
 * `agent` in agent.c). A batch job whose launch is among them holds its processors until its node reports, for up to half
 * an hour, and then ends as `NODE_FAIL`. So it goes back into the queue, under its number.
 */
import { allCardsOf } from '../../../discovery/own-card.ts';
import { clock } from '../../../host.ts';
import type { RoleContext } from '../../workload.ts';
import { configFile, slurm } from '../commands.ts';
import type { Ask } from '../departed.ts';
import { jobNumbers, MOST_ASKED, UNSEEN_HERE } from '../jobs-here.ts';

/** `squeue --Format` for {@link launchesIn}. */
const FORMAT = ['JobID', 'JobArrayID', 'StartTime', 'BatchHost', 'Requeue', 'BatchFlag', 'HetJobOffset']
  .map((field) => `${field}:|`)
  .join();
/** Older jobs are not asked about: that would be all jobs of a busy cluster. */
const YOUNG_MS = 5 * 60_000;
/** For a launch that has arrived, and is slow. SLURM itself gives the job up 20 s after its start at the earliest. */
const SLOW_MS = 5_000;

interface Launch {
  /** Its number. */
  readonly job: string;
  /** As scontrol takes it: `17`, `15_2`. The number of an array's last task means the whole array. */
  readonly name: string;
  /** ms since the epoch */
  readonly atMs: number;
  /** That runs its script. */
  readonly node: string;
  readonly mayRequeue: boolean;
}

type Context = Pick<RoleContext, 'ask' | 'view' | 'paths'>;

/**
 * Call it again and again; it costs one `squeue` while no job is young.
 *
 * @throws AgentError `program.timeout`
 */
export async function requeueUnsent(
  context: Context,
  signal: AbortSignal,
  ask: Ask = (...argv) => slurm(argv, { config: configFile(context.paths), signal, timesInSeconds: true }),
  time: Pick<typeof clock, 'pause' | 'wallClock'> = clock,
): Promise<void> {
  const look = () => unsent(context, ask, () => time.wallClock().getTime());
  const first = new Set((await look()).map(({ job }) => job));
  if (first.size === 0) return;
  await time.pause(SLOW_MS, signal);
  if (signal.aborted) return;
  for (const { name, mayRequeue } of (await look()).filter(({ job }) => first.has(job))) {
    if (!mayRequeue) await ask('scontrol', 'update', `jobid=${name}`, 'requeue=1');
    // `incomplete`: not if it has ended meanwhile.
    await ask('scontrol', 'requeue', 'incomplete', name);
    if (!mayRequeue) await ask('scontrol', 'update', `jobid=${name}`, 'requeue=0');
  }
}

/** Launches of an earlier slurmctld that their node has certainly not seen. This one answers for its own. */
async function unsent(context: Context, ask: Ask, wallMs: () => number): Promise<readonly Launch[]> {
  const shown = await ask('squeue', '--all', '--noheader', '--states=RUNNING', `--Format=${FORMAT}`);
  const young = launchesIn(shown ?? '').filter(({ atMs }) => wallMs() - atMs < YOUNG_MS);
  if (young.length === 0) return [];
  const [, bootS] = /^BOOT_TIME\s*=\s*(\d+)$/m.exec((await ask('scontrol', 'show', 'config')) ?? '') ?? [];
  // The newest first: a lost launch is among the last.
  const earlier = young.filter(({ atMs }) => atMs <= Number(bootS) * 1_000).sort((a, b) => b.atMs - a.atMs);
  const unseen = allCardsOf(context.view).map(async ({ id, name }) => {
    const its = earlier.filter(({ node }) => node === name).slice(0, MOST_ASKED);
    if (its.length === 0) return [];
    const ages = its.map(({ job, atMs }) => [job, wallMs() - atMs]);
    const [answer] = await context.ask(UNSEEN_HERE, [id], ages);
    const jobs = jobNumbers.safeParse(answer).data ?? [];
    return its.filter(({ job }) => jobs.includes(job));
  });
  return (await Promise.all(unseen)).flat();
}

/** Of batch jobs, without heterogeneous ones: only their first part has a script. */
function launchesIn(shown: string): readonly Launch[] {
  return shown.split('\n').flatMap((line) => {
    const [job = '', name = '', startS, node = '', requeue, isBatch, part] = line.split('|');
    if (Number(isBatch) === 0 || part !== 'N/A') return [];
    return [{ job, name, atMs: Number(startS) * 1_000, node, mayRequeue: requeue === '1' }];
  });
}

/**
 * slurmctld drops the messages that it has not sent yet when it stops or tries a new configuration, also in order (24.11:
 * `agent` in agent.c). A batch job whose launch is among them holds its processors until its node reports, for up to half
 * an hour, and then ends as `NODE_FAIL`. So it goes back into the queue, under its number.
 */

import { clock } from '../../../base/host.ts';
import { allCardsOf } from '../../../cluster/discovery/own-card.ts';
import type { RoleContext } from '../../../runtime/contract/workload.ts';
import type { Ask } from '../departed.ts';
import { jobNumbers, UNSEEN_HERE } from '../jobs-here.ts';
import { configFile, slurm } from '../programs.ts';
import { askPatiently } from './nodes.ts';
import { requeue, startSoon } from './requeue.ts';
import { insisting } from './retry.ts';

/** `squeue --Format` for {@link launchesIn}. */
const FORMAT = ['JobID', 'JobArrayID', 'StartTime', 'BatchHost', 'Requeue', 'BatchFlag', 'HetJobOffset']
  .map((field) => `${field}:|`)
  .join();
/** Older jobs are not asked about: that would be all jobs of a busy cluster. */
const YOUNG_MS = 5 * 60_000;
/** For a launch that has arrived, and is slow. SLURM itself gives the job up 20 s after its start at the earliest. */
const SLOW_MS = 5_000;
/** Each live node has reported by then. */
const REPORTED_MS = 60_000;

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

interface Options {
  /** When slurmctld last tried new settings, in ms since the epoch: if it refuses them, its `BOOT_TIME` stays. */
  readonly triedAtMs?: number;
  /** Gives times in seconds since the epoch. */
  readonly ask?: Ask;
  readonly time?: Pick<typeof clock, 'pause' | 'wallClock'>;
}

/**
 * Call it again and again; it costs one `squeue` while no job is young.
 *
 * @returns whether to call it again soon: a node that could not answer may have such a job
 * @throws AgentError `program.timeout`, `program.failed`
 */
export async function requeueUnsent(
  context: Context,
  signal: AbortSignal,
  options: Options = {},
): Promise<boolean> {
  const how = { config: configFile(context.paths), signal, timesInSeconds: true };
  const { triedAtMs = 0, ask = (...argv) => slurm(argv, how), time = clock } = options;
  const look = () => unsent(context, { triedAtMs, ask, time });
  const { unseen, isUrgent } = await look();
  const first = new Set(unseen.map(({ job }) => job));
  if (first.size === 0) return isUrgent;
  await time.pause(SLOW_MS, signal);
  if (signal.aborted) return isUrgent;
  const insist = insisting(ask, signal);
  const dropped = (await look()).unseen.filter(({ job }) => first.has(job));
  for (const { name, mayRequeue } of dropped) await requeue(name, mayRequeue, insist);
  const names = dropped.map(({ name }) => name);
  await startSoon(names, ask, time, signal);
  return isUrgent;
}

/** Launches from before the last stop of slurmctld that their node has certainly not seen. Later ones are SLURM's matter. */
async function unsent(
  context: Context,
  { triedAtMs, ask, time }: Required<Options>,
): Promise<{ readonly unseen: readonly Launch[]; readonly isUrgent: boolean }> {
  const ageOf = ({ atMs }: Launch) => time.wallClock().getTime() - atMs;
  const shown = await ask('squeue', '--all', '--noheader', '--states=RUNNING', `--Format=${FORMAT}`);
  const young = launchesIn(shown ?? '').filter((it) => ageOf(it) < YOUNG_MS);
  if (young.length === 0) return { unseen: [], isUrgent: false };
  const [, bootS = 0] =
    /^BOOT_TIME\s*=\s*(\d+)$/m.exec((await ask('scontrol', 'show', 'config')) ?? '') ?? [];
  const stopMs = Math.max(Number(bootS) * 1_000, triedAtMs);
  const earlier = young.filter(({ atMs }) => atMs <= stopMs);
  const isUrgent = earlier.length > 0 && time.wallClock().getTime() - stopMs < REPORTED_MS;
  const unseen = allCardsOf(context.view).map(async ({ id, name }) => {
    const its = earlier.filter(({ node }) => node === name);
    if (its.length === 0) return [];
    const ages = its.map((it) => [it.job, ageOf(it)]);
    const jobs = jobNumbers.safeParse(await askPatiently(context, id, UNSEEN_HERE, ages)).data ?? [];
    return its.filter(({ job }) => jobs.includes(job));
  });
  return { unseen: (await Promise.all(unseen)).flat(), isUrgent };
}

/** Of batch jobs. Only the first part of a heterogeneous one has a script, and its number means all parts. */
function launchesIn(shown: string): readonly Launch[] {
  return shown.split('\n').flatMap((line) => {
    const [job = '', name = '', startS, node = '', requeue, isBatch, part] = line.split('|');
    if (Number(isBatch) === 0 || (part !== 'N/A' && part !== '0')) return [];
    return [
      {
        job,
        name: part === '0' ? job : name,
        atMs: Number(startS) * 1_000,
        node,
        mayRequeue: requeue === '1',
      },
    ];
  });
}

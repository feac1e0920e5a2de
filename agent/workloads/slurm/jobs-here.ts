import * as path from 'node:path';
import * as z from 'zod';
import { expected } from '../../base/errors.ts';
import { clock, commandLines, files, folderWatch } from '../../base/host.ts';
import { NODE_SPOOL } from './config.ts';
import { launchesHere, period, run, runsHere } from './recovery/runs.ts';

/** Kind of the question to nodes; see `RoleContext.ask`. */
export const JOBS_HERE = 'slurm-jobs';
/** The same for what a former controller on the node knows. */
export const COMPLETED_HERE = 'slurm-completed';
/** Which of some batch jobs have never come to the node. */
export const UNSEEN_HERE = 'slurm-unseen';

export const jobNumber = z.string().regex(/^\d{1,10}$/);
export const jobNumbers = z.array(jobNumber).max(5_000);
/** Each with the ms since something happened to it. */
export const jobAges = z.array(z.tuple([jobNumber, z.number()])).max(5_000);
export type JobAges = z.infer<typeof jobAges>;

/** What a node itself knows of its batch jobs: a failed controller may have been the only one to hear of an exit. */
export const jobsHere = z.object({
  /** Numbers of jobs whose script runs. */
  running: jobNumbers,
  /** Those whose script has ended within the last minutes, each with the ms since: 0 until a controller has heard of it. */
  ended: jobAges,
  /** For a question with a period. */
  runs: z.array(run).optional(),
  /** Of a former controller; see `Ended`. */
  logged: z
    .array(
      z.object({
        job: jobNumber,
        name: z.string(),
        state: z.string().regex(/^[A-Z_]+$/),
        exit: z.int().optional(),
        endedAt: z.number(),
      }),
    )
    .optional(),
});
export type JobsHere = z.infer<typeof jobsHere>;

/** slurmd keeps one for each batch job until its end was heard by a controller. */
const JOB = /^job0*(\d+)$/;
const KEPT_MS = 120_000;
const MOST = 2_000;
/** As many as fit into an answer beside the runs. */
const MOST_TOLD = 800;
/** A job that has just come may not have its process yet. */
const BEGUN_MS = 2_000;

export function createJobsHere(
  folder = NODE_SPOOL,
  nowMs = clock.monotonicMs,
  lines = commandLines,
  journal = { launchesHere, runsHere },
) {
  /** Name of the folder, and when it was first seen. */
  const present = new Map<string, number>();
  const ends = new Map<string, number>();
  /** Every job that came later is in one of the two. */
  let wholeSinceMs = Number.POSITIVE_INFINITY;

  const look = async (name: string): Promise<void> => {
    const [, job] = JOB.exec(name) ?? [];
    if (job === undefined) return;
    const atMs = nowMs();
    if ((await files.look(path.join(folder, name))) !== undefined) {
      if (!present.has(name)) present.set(name, atMs);
      ends.delete(job);
    } else {
      present.delete(name);
      // Its name alone says that it was there, however short.
      if (!ends.has(job)) ends.set(job, atMs);
    }
    // The oldest come first.
    for (const [old, endMs] of ends) {
      if (atMs - endMs <= KEPT_MS && ends.size <= MOST) break;
      ends.delete(old);
      wholeSinceMs = Math.max(wholeSinceMs, endMs);
    }
  };
  const lookAtAll = async (): Promise<void> => {
    const names = ((await files.list(folder)) ?? []).map(({ name }) => name);
    for (const name of new Set([...names, ...present.keys()])) await look(name);
  };

  const watcher = folderWatch.watchFolders(
    // The watch ends when slurmd sets the mode of its folder: at each start and each SIGHUP (24.11, slurmd.c).
    (changed, name) => void (changed === folder ? look(name) : watch()),
    () => {
      wholeSinceMs = Math.max(wholeSinceMs, nowMs());
      void lookAtAll();
    },
  );
  const watch = async (): Promise<void> => {
    watcher.add(folder);
    // Only a watch that is there is `old`.
    const isWatched = watcher.add(folder) === 'old';
    wholeSinceMs = isWatched ? Math.min(wholeSinceMs, nowMs()) : Number.POSITIVE_INFINITY;
    await lookAtAll();
  };

  return {
    /** Begin to look; may be called again. */
    watch,
    /** @param asked numbers, each with the ms since its launch. What came before the watch and the journal may have run. */
    async unseen(asked: unknown): Promise<readonly string[]> {
      await lookAtAll();
      const watchedMs = nowMs() - wholeSinceMs;
      const seen = new Set([...ends.keys(), ...[...present.keys()].map((name) => JOB.exec(name)?.[1])]);
      const absent = jobAges.parse(asked).filter(([job]) => !seen.has(job));
      const logged = absent.some(([, agoMs]) => agoMs >= watchedMs)
        ? await journal.launchesHere()
        : undefined;
      const wholeMs = Math.max(watchedMs, logged?.wholeMs ?? watchedMs);
      return absent.flatMap(([job, agoMs]) => (agoMs < wholeMs && !logged?.jobs.includes(job) ? [job] : []));
    },
    /** @param asked a period, for which it adds the runs */
    async answer(_asker?: unknown, asked?: unknown): Promise<JobsHere> {
      const found = await jobsIn({ folder, present, ends, nowMs, lines });
      const wanted = period.safeParse(asked).data;
      if (wanted === undefined) return found;
      // Afterwards, so that the journal has the end of each job that is listed as ended.
      const runs = await journal.runsHere(wanted).catch((error) => expected(error, 'program.'));
      return { running: found.running, ended: found.ended.slice(-MOST_TOLD), runs: [...(runs ?? [])] };
    },
  };
}

interface Spool {
  readonly folder: string;
  readonly present: ReadonlyMap<string, number>;
  readonly ends: ReadonlyMap<string, number>;
  readonly nowMs: () => number;
  readonly lines: typeof commandLines;
}

async function jobsIn({ folder, present, ends, nowMs, lines }: Spool): Promise<JobsHere> {
  const scripted = new Set<string>();
  for (const name of [...present.keys()]) {
    if ((await files.look(path.join(folder, name, 'slurm_script'))) !== undefined) scripted.add(name);
  }
  const alive = present.size === 0 ? [] : await lines();
  // Nothing is awaited from here on: a job that ends meanwhile would be in neither list.
  const running: string[] = [];
  const ended = [...ends].map(([job, endMs]): [string, number] => [
    job,
    Math.max(1, Math.round(nowMs() - endMs)),
  ]);
  for (const [name, sinceMs] of present) {
    const [, job = ''] = JOB.exec(name) ?? [];
    const step = `slurmstepd: [${job}.batch]`;
    // The second is a script that has put a program in its own place, by exec. The third has not begun yet, on a
    // slow machine: slurmstepd removes the script as soon as it has exited.
    const runs = alive.some(
      ({ line, parent }) =>
        line.includes(`/${name}/slurm_script`) || parent === step || (line === step && scripted.has(name)),
    );
    if (runs || nowMs() - sinceMs < BEGUN_MS) running.push(job);
    // Its remaining process keeps trying to reach a controller.
    else ended.push([job, 0]);
  }
  return { running, ended };
}

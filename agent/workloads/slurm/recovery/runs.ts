/** What the journal of a node says of its batch jobs. Unlike the agent's memory, it has exit codes and outlasts a restart. */
import * as z from 'zod';
import { boottime, clock } from '../../../base/host.ts';
import { type Entry, entriesMatching } from '../journal.ts';

/** The last run of a job on a node. Times are ms before the answer. */
export const run = z.object({
  job: z.string().regex(/^\d{1,10}$/),
  beganMs: z.number().optional(),
  endedMs: z.number().optional(),
  /** As a shell has it. A run that has ended without one was aborted by a controller that did not expect it. */
  exit: z.int().min(0).max(255).optional(),
  /** A task gets its number when it starts, so a restored queue knows only its name: `15_2`. Its user says so. */
  task: z.object({ name: z.string().regex(/^\d{1,10}_\d{1,10}$/), user: z.int() }).optional(),
});
export type Run = z.infer<typeof run>;

/** In ms before now. */
export const period = z.object({ sinceMs: z.number(), untilMs: z.number().default(0) });
export type Period = z.input<typeof period>;

/** As many as fit into an answer. */
const MOST = 400;
const JOB = String.raw`(?:job |JobId=)(\d+) (?:SLUID=\S+ )?`;
const BEGAN = new RegExp(`^Launching batch ${JOB}for UID`);
/** slurmstepd logs it at the level `verbose`, before it tells the controller. */
const EXITED = new RegExp(String.raw`^${JOB}completed with slurm_rc = \S+, job_rc = (-?\d+)$`);
const ABORTED = new RegExp(`^${JOB}abort completed$`);
/** Of job-scratch.sh. */
const TASK = /^(\d{1,10}) (\d{1,10}_\d{1,10})$/;

/** @throws AgentError `program.timeout` */
export async function runsHere({ sinceMs, untilMs = 0 }: Period): Promise<readonly Run[]> {
  const wallMs = clock.wallClock().getTime();
  const at = (agoMs: number) => `@${Math.max(0, Math.round((wallMs - agoMs) / 1_000))}`;
  const when = [`--since=${at(sinceMs + 1_000)}`, `--until=${at(untilMs - 2_000)}`];
  // Apart, so that no user's lines can push out those of SLURM.
  const found = await Promise.all([
    entriesMatching('Launching batch|completed', [...when, '_UID=0']),
    entriesMatching('_', [...when, 'SYSLOG_IDENTIFIER=clusteros-task']),
  ]);
  return runsIn(...found, wallMs).slice(-MOST);
}

/** The jobs that slurmd has launched, and for how many ms before now that list is whole. @throws AgentError `program.timeout` */
export async function launchesHere(): Promise<{ jobs: readonly string[]; wholeMs: number }> {
  const entries = await entriesMatching('Launching batch| started on ', [
    // --boot fails in the agent's unit, which hides the id of the boot (ProcSubset).
    `--since=-${Math.floor(boottime.sinceBootMs() / 1_000)}s`,
    '_UID=0',
    'SYSLOG_IDENTIFIER=slurmd',
  ]);
  const wallMs = clock.wallClock().getTime();
  return {
    jobs: entries.flatMap(({ text }) => BEGAN.exec(text)?.[1] ?? []),
    wholeMs: wallMs - (entries[0]?.atMs ?? Number.POSITIVE_INFINITY),
  };
}

/** Pure. @param ofSlurm the oldest first */
export function runsIn(ofSlurm: readonly Entry[], ofTasks: readonly Entry[], wallMs: number): readonly Run[] {
  const runs = new Map<string, Run>();
  for (const { text, atMs } of ofSlurm.filter(({ program = 'slurm' }) => program.startsWith('slurm'))) {
    const agoMs = Math.round(wallMs - atMs);
    const [, began] = BEGAN.exec(text) ?? [];
    const [, job, status] = EXITED.exec(text) ?? ABORTED.exec(text) ?? [];
    if (began !== undefined) runs.set(began, { job: began, beganMs: agoMs });
    if (job === undefined) continue;
    const exit = status === undefined ? {} : { exit: exitOf(Number(status)) };
    runs.set(job, { ...runs.get(job), job, endedMs: agoMs, ...exit });
  }
  for (const { text, user } of ofTasks) {
    const [, job = '', name = ''] = TASK.exec(text) ?? [];
    const known = runs.get(job);
    // The first one: the job's own note comes before anybody else has seen it run.
    if (known !== undefined && known.task === undefined) runs.set(job, { ...known, task: { name, user } });
  }
  return [...runs.values()];
}

/** @param status of wait(2) */
function exitOf(status: number): number {
  return (status & 0x7f) === 0 ? (status >> 8) & 0xff : 128 + (status & 0x7f);
}

import { expected } from '../../../base/errors.ts';
import { clock } from '../../../base/host.ts';
import type { RoleContext } from '../../../runtime/contract/workload.ts';
import { type Said, saidBy } from '../journal.ts';
import { askForJobs } from './nodes.ts';
import { type End, endOfRun } from './plan.ts';

/**
 * Batch jobs that run on a node although the queue has them as pending: they began in the last seconds
 * of the previous controller. SLURM would start them a second time, so the queue's entry is held until the node's job
 * has exited.
 */
interface Stray {
  /** Its number. */
  readonly job: string;
  /** Its script has exited. */
  readonly done: (end: End) => Promise<void>;
  /** SLURM has met it on its node, and ended it: it is to run again. */
  readonly again: () => Promise<void>;
}

const HOUR_MS = 3_600_000;
const SOON = 60;
/** slurmd looks only every ten seconds whether a slow job that it aborts has ended, and would not start again before. */
const ABORTED_MS = 11_500;
/** A launch that comes later waits for the new slurmd. */
const RESTART_MS = 2_000;

/**
 * Kind of the question to nodes, with numbers of jobs: the slurmd that had one of them starts again. It remembers an aborted job
 * for ever if it has started again during the abort (24.11: `_rpc_abort_job` in req.c). It would cancel the next launch of that
 * number, and SLURM would drain the node.
 */
export const FORGET_HERE = 'slurm-forget';
export const STRAY_PERIOD = { sinceMs: HOUR_MS };

export interface Strays {
  add(stray: Stray): void;
  /** For how long none has been left, in ms. */
  quietMs(): number;
  /** For so long, deal with those that end. */
  follow(context: Pick<RoleContext, 'ask'>, ms: number, signal: AbortSignal): Promise<void>;
}

export function createStrays(time: Pick<typeof clock, 'monotonicMs' | 'pause'> = clock): Strays {
  const left = new Map<string, Stray>();
  /** When each was first seen to be gone from its node. */
  const goneMs = new Map<string, number>();
  let looks = 0;
  let busyMs = time.monotonicMs();
  return {
    quietMs: () => (left.size > 0 ? 0 : time.monotonicMs() - busyMs),
    add: (stray) => void left.set(stray.job, stray),
    async follow(context, ms, signal) {
      for (let leftMs = ms; leftMs > 0 && !signal.aborted; ) {
        // What fails is done at the next look.
        if (left.size > 0) await look(context, signal).catch((error) => expected(error, 'program.'));
        // Most are short, and the others are in no hurry.
        const restMs = left.size > 0 && looks < SOON ? Math.min(leftMs, 1_000) : leftMs;
        await time.pause(restMs, signal);
        leftMs -= restMs;
      }
    },
  };

  async function look(context: Pick<RoleContext, 'ask'>, signal: AbortSignal): Promise<void> {
    looks += 1;
    const { running, ended, unreported, runs } = await askForJobs(context, STRAY_PERIOD);
    // A node that does not answer says nothing of its jobs. One that still has the job would refuse its next launch.
    const over = [...left].filter(([job]) => !running.has(job) && !unreported.has(job) && ended.has(job));
    const nowMs = time.monotonicMs();
    const due = over.filter(([job]) => nowMs - goneMs.getOrInsert(job, nowMs) >= ABORTED_MS);
    if (due.length === 0) return;
    await context.ask(
      FORGET_HERE,
      undefined,
      due.map(([job]) => job),
    );
    await time.pause(RESTART_MS, signal);
    if (signal.aborted) return;
    for (const [job, stray] of due) {
      const run = runs.get(job);
      const end = run?.endedAt === undefined ? await endInControllerLog(job) : endOfRun(run);
      await (end === undefined ? stray.again() : stray.done(end));
      left.delete(job);
      goneMs.delete(job);
      busyMs = time.monotonicMs();
    }
  }
}

/** For a node that tells no runs. */
async function endInControllerLog(job: string): Promise<End | undefined> {
  return endedBySlurm(job, await saidBy('role-slurm-controller', 60)) ? undefined : { state: 'ENDED' };
}

/**
 * slurmctld says so when it ends a job that it does not expect on a node; see validate_jobs_on_node in its node_mgr.c. A
 * script that had exited by then still reports that, while one that is ended does not (batch_finish in mgr.c). Pure.
 */
export function endedBySlurm(job: string, said: readonly Pick<Said, 'text'>[]): boolean {
  const met = new RegExp(`^error: (?:Orphan|Registered PENDING) .*(?:Job|Step)Id=${job}\\b`);
  const exited = new RegExp(`^_?job_complete: (?:JobId=${job} WEXITSTATUS|invalid JobId=${job}$)`);
  return said.some(({ text }) => met.test(text)) && !said.some(({ text }) => exited.test(text));
}

import { expected } from '../../../base/errors.ts';
import { clock } from '../../../base/host.ts';
import type { RoleContext } from '../../../runtime/contract/workload.ts';
import { type Said, saidBy } from '../journal.ts';
import { askForJobs, type OnNodes, type SeenRun } from './nodes.ts';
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

/** A stray, with what the nodes have said of it. */
interface Followed extends Stray {
  readonly place: Place;
  /** When it was first seen in that place. */
  readonly sinceMs: number;
  /** Its node may fail after it has told this. */
  readonly run?: SeenRun | undefined;
}
type Place = 'onNode' | 'gone' | 'unknown';

const HOUR_MS = 3_600_000;
const SOON = 60;
const WAIT_MS: Readonly<Record<Place, number>> = {
  // The node would refuse its next launch.
  onNode: Number.POSITIVE_INFINITY,
  // slurmd looks only every ten seconds whether a slow job that it aborts has ended, and would not start again before.
  gone: 11_500,
  // Its node is silent or has rebooted. SLURM waits as long for the other jobs there.
  unknown: 120_000,
};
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
  const left = new Map<string, Followed>();
  let looks = 0;
  let busyMs = time.monotonicMs();
  return {
    quietMs: () => (left.size > 0 ? 0 : time.monotonicMs() - busyMs),
    add: (stray) => void left.set(stray.job, { ...stray, place: 'onNode', sinceMs: time.monotonicMs() }),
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
    const onNodes = await askForJobs(context, STRAY_PERIOD);
    const nowMs = time.monotonicMs();
    for (const [job, stray] of left) left.set(job, updated(stray, onNodes, nowMs));
    const due = [...left.values()].filter(({ place, sinceMs }) => nowMs - sinceMs >= WAIT_MS[place]);
    if (due.length === 0) return;
    await context.ask(
      FORGET_HERE,
      undefined,
      due.map(({ job }) => job),
    );
    await time.pause(RESTART_MS, signal);
    if (signal.aborted) return;
    for (const { job, run, again, done } of due) {
      const end = run?.endedAt === undefined ? await endInControllerLog(job) : endOfRun(run);
      await (end === undefined ? again() : done(end));
      left.delete(job);
      busyMs = time.monotonicMs();
    }
  }
}

/** Pure. */
function updated(stray: Followed, { running, unreported, ended, runs }: OnNodes, nowMs: number): Followed {
  const { job } = stray;
  const place = running.has(job) || unreported.has(job) ? 'onNode' : ended.has(job) ? 'gone' : 'unknown';
  return {
    ...stray,
    place,
    sinceMs: place === stray.place ? stray.sinceMs : nowMs,
    run: runs.get(job) ?? stray.run,
  };
}

/** For a run whose end no node has told. */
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

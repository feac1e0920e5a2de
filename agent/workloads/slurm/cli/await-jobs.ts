import { type AgentError, isExpected } from '../../../base/errors.ts';
import { clock } from '../../../base/host.ts';
import { firstFew, printable } from '../../../base/terminal/table.ts';
import { type Context, call, type Removal } from '../../../interface/cli/context.ts';
import { drainNode, listRunningJobs } from '../operations.ts';
import type { RunningJob } from '../requests/messages.ts';

const LOOK_MS = 2_000;
/** In which another node takes the controller over. */
const SILENCE_MS = 90_000;
/** SLURM, or its controller, is not there now. */
const SILENT = ['slurm.absent', 'slurm.no-controller', 'slurm.refused', 'node.silent', 'program.timeout'];

/**
 * Wait until no job runs on the node, and print on stderr what it waits for.
 *
 * @returns what still runs when the time is over
 * @throws AgentError `slurm.no-controller`, ... when nobody knows for 90 s
 */
export async function awaitJobs(
  context: Context,
  node: string,
  limitMs: number,
): Promise<readonly RunningJob[]> {
  const endMs = clock.monotonicMs() + limitMs;
  let answeredMs = clock.monotonicMs();
  for (let told = ''; ; ) {
    const jobs = await jobsOn(context, node).catch((error: unknown) => {
      if (!isExpected(error, ...SILENT) || clock.monotonicMs() - answeredMs > SILENCE_MS) throw error;
      return undefined;
    });
    const leftMs = endMs - clock.monotonicMs();
    if (jobs !== undefined) {
      answeredMs = clock.monotonicMs();
      if (jobs.length === 0 || leftMs <= 0) return jobs;
      const now = inWords(jobs);
      if (now !== told) context.print('stderr', `waiting for jobs on ${printable(node)}: ${now}\n`);
      told = now;
    }
    await clock.pause(Math.max(100, Math.min(LOOK_MS, leftMs)));
  }
}

/**
 * Before a node leaves: start no more jobs there, and wait for the running ones as long as the operator set. Without
 * SLURM there is nothing to wait for.
 */
export async function letJobsEnd(context: Context, { node, wait, reason }: Removal): Promise<void> {
  try {
    await call(context, drainNode, { node: node.id, reason });
    const left = await awaitJobs(context, node.name, wait.ms);
    if (left.length > 0)
      context.print('stderr', `timed out after ${wait.text}; killing these jobs: ${inWords(left)}\n`);
  } catch (error) {
    if (!isExpected(error, ...SILENT)) throw error;
    if (isExpected(error, 'slurm.absent', 'slurm.refused')) return;
    context.print('stderr', `not waiting for jobs: ${(error as AgentError).message}\n`);
  }
}

async function jobsOn(context: Context, node: string): Promise<readonly RunningJob[]> {
  return (await call(context, listRunningJobs, { node })).jobs;
}

function inWords(jobs: readonly RunningJob[]): string {
  return firstFew(jobs.map(({ job, name, user }) => `${job} (${name}, ${user})`));
}

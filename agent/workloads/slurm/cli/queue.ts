import { AgentError } from '../../../base/errors.ts';
import { printable, table } from '../../../base/terminal/table.ts';
import { type Context, call, type Options, printResult, tell } from '../../../interface/cli/context.ts';
import { drainNode, listLostJobs, resumeNode } from '../operations.ts';
import { awaitJobs } from './await-jobs.ts';

interface DrainOptions extends Options {
  readonly reason?: string;
  readonly wait?: boolean;
}

export async function slurmLost(context: Context, options: Options): Promise<void> {
  const document = await call(context, listLostJobs);
  printResult(context, options, document, ({ jobs }) =>
    jobs.length === 0
      ? 'no controller crash has removed a job from the queue'
      : table(
          ['JOB', 'NAME', 'USER', 'CRASH', 'NOW'],
          jobs.map(({ was, name, user, userName, at, now, reason }) => [
            was,
            name,
            userName ?? user?.toString(),
            at,
            now === undefined ? `lost: ${reason ?? 'unknown'}` : `resubmitted as ${now}`,
          ]),
        ).join('\n'),
  );
}

/** @throws AgentError `usage` without a reason, and what SLURM refuses */
export async function slurmDrain(
  context: Context,
  options: DrainOptions,
  [node = '']: readonly string[],
): Promise<void> {
  const { reason, wait } = options;
  if (reason === undefined) {
    throw new AgentError({
      code: 'usage',
      exit: 'usage',
      message: 'missing --reason, which sinfo --list-reasons shows to users',
      fix: `run node-agent slurm drain ${printable(node)} --reason "new disk"`,
    });
  }
  const done = await call(context, drainNode, { node, reason });
  if (wait) await awaitJobs(context, node, Number.POSITIVE_INFINITY);
  printResult(context, options, done, (it) =>
    wait ? `${it.done}, and no job is running there` : [it.done, it.note].filter(Boolean).join('\n'),
  );
}

export async function slurmResume(
  context: Context,
  options: Options,
  [node = '']: readonly string[],
): Promise<void> {
  tell(context, options, await call(context, resumeNode, { node }));
}

import { AgentError } from '../../../base/errors.ts';
import { processes } from '../../../base/host.ts';
import { type Context, call, withoutAnswer } from '../../../interface/cli/context.ts';
import { recordBackup } from '../operations.ts';
import type { Job } from '../progress.ts';
import { withWorkFolder } from '../work-folder.ts';

export interface Work {
  readonly folder: string;
  readonly signal: AbortSignal;
}

/** With a private folder that Ctrl-C removes too. @throws AgentError `backup.interrupted` */
export async function interruptible<T>({ paths }: Context, act: (work: Work) => Promise<T>): Promise<T> {
  const signal = processes.stopSignal();
  try {
    return await withWorkFolder(paths, (folder) => act({ folder, signal }));
  } catch (cause) {
    if (!signal.aborted) throw cause;
    throw new AgentError({
      code: 'backup.interrupted',
      exit: 'notDone',
      message: 'interrupted',
      fix: 'run the command again',
      cause,
    });
  }
}

/** Every node shows the failure in its status. */
export async function reportingFailure<T>(context: Context, job: Job, act: () => Promise<T>): Promise<T> {
  try {
    return await act();
  } catch (error) {
    const why =
      error instanceof AgentError ? [error.message, error.evidence?.split('\n')[0]] : [String(error)];
    await call(context, recordBackup, { job, failure: why.filter(Boolean).join(': ') }).catch(withoutAnswer);
    throw error;
  }
}

export function unset(setting: string): AgentError {
  return new AgentError({
    code: 'backup.unset',
    exit: 'usage',
    message: `${setting} is not set`,
    fix: `run node-agent config set ${setting} VALUE`,
  });
}

export function exists(file: string): AgentError {
  return new AgentError({
    code: 'backup.exists',
    exit: 'refused',
    message: `${file} already exists`,
    fix: 'choose a new name',
  });
}

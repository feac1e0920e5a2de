import { expected } from '../../base/errors.ts';
import type { RoleContext } from '../../runtime/contract/workload.ts';
import { awaitsHomes } from '../backup/progress.ts';
import { configFile, slurm } from './programs.ts';
import { openPartitions } from './recovery/opening.ts';
import type { Configuration } from './settings/configuration.ts';

interface HomesPause {
  /** Before slurmctld starts. @returns whether its partitions stay down */
  begin(context: RoleContext): boolean;
  isClosed(): boolean;
  /** Open them once the wait is over; the next call retries a failure. */
  follow(context: RoleContext, firstJob: number, signal: AbortSignal): Promise<void>;
}

/** In a restored cluster every pending job would start in an empty home directory, and fail. */
export function createHomesPause(configuration: Pick<Configuration, 'write'>): HomesPause {
  let isClosed = false;
  return {
    begin({ view }): boolean {
      isClosed = awaitsHomes(view.get('registry'));
      return isClosed;
    },
    isClosed: () => isClosed,
    async follow(context, firstJob, signal): Promise<void> {
      if (!isClosed) return;
      const registry = context.view.get('registry');
      if (registry === undefined || awaitsHomes(registry)) return;
      await configuration.write(context, { closed: false, firstJob });
      const opened = openPartitions((...argv) => slurm(argv, { config: configFile(context.paths), signal }));
      isClosed = !(await opened.catch((error) => expected(error, 'program.')));
    },
  };
}

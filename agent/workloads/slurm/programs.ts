import * as path from 'node:path';
import { programs } from '../../base/host.ts';
import type { Paths } from '../../base/paths.ts';

/** Folder of slurm.conf and what belongs to it, on the controller's node. */
export function configFolder({ run }: Pick<Paths, 'run'>): string {
  return path.join(run, 'slurm');
}

export function configFile(paths: Pick<Paths, 'run'>): string {
  return path.join(configFolder(paths), 'slurm.conf');
}

/** Of `Role.state`, below `paths.state`. */
export const STATE = 'slurm';

/** Where slurmctld keeps its state. */
export function stateFolder({ paths }: { readonly paths: Pick<Paths, 'state'> }): string {
  return path.join(paths.state, STATE);
}

interface CommandOptions {
  /** slurm.conf; that of slurmd when absent, which it has from the controller. */
  readonly config?: string | undefined;
  readonly signal?: AbortSignal | undefined;
  readonly timeoutMs?: number;
  /** Since the epoch, in place of the local time of day. */
  readonly timesInSeconds?: boolean;
}

/**
 * A command of SLURM, as root: `squeue`, `scontrol`, ...
 *
 * @returns its output, or undefined when it failed: the controller does not answer, or there is nothing of that name
 * @throws AgentError `program.missing`, `program.timeout`
 */
export async function slurm(
  argv: readonly [string, ...string[]],
  { config, signal, timeoutMs = 30_000, timesInSeconds = false }: CommandOptions = {},
): Promise<string | undefined> {
  const environment = {
    ...(config === undefined ? {} : { SLURM_CONF: config }),
    ...(timesInSeconds ? { SLURM_TIME_FORMAT: '%s' } : {}),
  };
  const { code, stdout } = await programs.run(argv, {
    environment,
    signal,
    timeoutMs,
    outputBytes: 64 * 1024 * 1024,
  });
  return code === 0 ? stdout : undefined;
}

import { programs } from '../../../host.ts';

const UNIT = 'clusteros-role-slurm-controller.service';

/**
 * The last lines that slurmctld has logged on this node, the oldest first.
 *
 * @param sinceMs since the epoch
 */
export async function controllerSaid(sinceMs = 0): Promise<readonly string[]> {
  const since = `--since=@${Math.floor(sinceMs / 1_000)}`;
  const { stdout } = await programs.run(
    ['/usr/bin/journalctl', `--unit=${UNIT}`, since, '--lines=20000', '--output=cat', '--no-pager'],
    { timeoutMs: 30_000, outputBytes: 16 * 1024 * 1024 },
  );
  return stdout.split('\n');
}

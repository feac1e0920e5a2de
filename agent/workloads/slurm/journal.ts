import { programs } from '../../base/host.ts';

export interface Said {
  /** ms since the epoch */
  readonly atMs: number;
  readonly text: string;
}

/**
 * What a daemon has logged on this node in the last minutes, the oldest first.
 *
 * @throws AgentError `program.timeout`
 */
export async function saidBy(
  unit: 'node-slurm' | 'role-slurm-controller',
  minutes: number,
): Promise<readonly Said[]> {
  const which = [`--unit=clusteros-${unit}.service`, `--since=-${minutes}min`, '--lines=20000'];
  const { stdout } = await programs.run(
    ['/usr/bin/journalctl', ...which, '--output=short-unix', '--no-pager'],
    {
      timeoutMs: 30_000,
      outputBytes: 16 * 1024 * 1024,
    },
  );
  return saidIn(stdout);
}

/** `1798259193.275185 node2 slurmd[331]: slurmd-node2: text`; from 25.05 on with `[TIME]` in place of the name. Pure. */
export function saidIn(journal: string): readonly Said[] {
  const lines = journal.matchAll(/^(\d+\.\d+) \S+ \S+: (?:slurm\S+: |\[[^\]]*\] )?(.*)$/gm);
  return [...lines].map(([, seconds, text = '']) => ({ atMs: Number(seconds) * 1_000, text }));
}

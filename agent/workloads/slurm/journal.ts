import * as z from 'zod';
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

export interface Entry extends Said {
  /** Of the process, by the kernel. */
  readonly user: number;
  /** Absent when it had exited before the journal looked. */
  readonly program: string | undefined;
}

/** What is not printable comes as bytes. */
const message = z.string().or(z.array(z.int()).transform((bytes) => Buffer.from(bytes).toString('latin1')));
const entry = z.object({
  MESSAGE: message,
  _UID: z.string(),
  _COMM: z.string().optional(),
  __REALTIME_TIMESTAMP: z.string(),
});
/** To syslog, SLURM 24.11 gives a few random bytes as its name. With a blank among them, the name stays in the message. */
const NAMES = /^(?:.{0,10}\[\d+\]: )?(?:slurm\S+: |\[[^\]]*\] )*/s;

/**
 * The last entries of this node with a pattern, the oldest first.
 *
 * @param which further arguments of journalctl
 * @throws AgentError `program.timeout`
 */
export async function entriesMatching(pattern: string, which: readonly string[]): Promise<readonly Entry[]> {
  const output = [
    '--output=json',
    '--output-fields=MESSAGE,_UID,_COMM',
    '--lines=3000',
    '--quiet',
    '--no-pager',
  ];
  const { stdout } = await programs.run(['/usr/bin/journalctl', ...output, `--grep=${pattern}`, ...which], {
    timeoutMs: 30_000,
    outputBytes: 16 * 1024 * 1024,
  });
  return entriesIn(stdout);
}

/** Pure. */
export function entriesIn(json: string): readonly Entry[] {
  const lines = json.split('\n').filter((line) => line.startsWith('{') && line.endsWith('}'));
  return lines
    .flatMap((line) => entry.safeParse(JSON.parse(line)).data ?? [])
    .map(({ MESSAGE, _UID, _COMM, __REALTIME_TIMESTAMP: us }) => ({
      atMs: Number(us) / 1_000,
      text: MESSAGE.replace(NAMES, ''),
      user: Number(_UID),
      program: _COMM,
    }))
    .sort((a, b) => a.atMs - b.atMs);
}

/** What becomes of the waiting jobs of an account: squeue(1), scontrol(1), scancel(1). */
import type { JobsAct } from '../../../cluster/accounts/changes.ts';

type Ask = (...argv: [string, ...string[]]) => Promise<string>;

/** An argument of a program has 128 KiB at most. */
const AT_ONCE = 1_000;

/** @param user id, of an account that exists @returns how many jobs it were */
export async function changeWaiting(ask: Ask, act: JobsAct, user: number): Promise<number> {
  const list = ['squeue', '--all', '--noheader', '--states=PENDING', '--format=%F|%r'] as const;
  const jobs = waitingIn(await ask(...list, `--user=${user}`), act);
  for (let from = 0; from < jobs.length; from += AT_ONCE) {
    const some = jobs.slice(from, from + AT_ONCE);
    if (act === 'cancel-jobs') await ask('scancel', '--quiet', '--state=PENDING', ...some);
    else await ask('scontrol', act === 'hold-jobs' ? 'hold' : 'release', some.join());
  }
  return jobs.length;
}

/**
 * The jobs that an act concerns. Their own users hold jobs too (JobHeldUser), and those stay held. An array is one job.
 * Pure.
 *
 * @param shown lines of number and reason
 */
export function waitingIn(shown: string, act: JobsAct): string[] {
  const found = shown.split('\n').flatMap((line) => {
    const [, job, reason] = /^(\d+)\|(.*)$/.exec(line.trim()) ?? [];
    return job === undefined ? [] : [{ job, reason: reason ?? '' }];
  });
  const meant = found.filter(({ reason }) => {
    if (act === 'cancel-jobs') return true;
    return act === 'release-jobs' ? reason === 'JobHeldAdmin' : !reason.startsWith('JobHeld');
  });
  return [...new Set(meant.map(({ job }) => job))];
}

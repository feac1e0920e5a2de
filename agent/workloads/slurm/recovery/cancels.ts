/** scancel says nothing of a job that the queue lacks. Only the controller's log tells that it must not come back. */
import type { Said } from '../journal.ts';
import type { Queued } from './plan.ts';

const MISSED = /^\w+: job_str_signal\(\) uid=(\d+) JobId=([\d_]+) sig=9 returned: Invalid job id specified$/;

/** The waiting jobs that their users, or root, tried to cancel while they were missing. Pure. */
export function cancelledMeanwhile(
  queue: readonly Queued[],
  said: readonly Pick<Said, 'text'>[],
): readonly Queued[] {
  const missed = new Set(said.flatMap(({ text }) => MISSED.exec(text)?.slice(1).join(' ') ?? []));
  return queue.filter(
    ({ name, array, user, state }) =>
      state === 'PENDING' &&
      [name, array].some((job) => missed.has(`${user} ${job}`) || missed.has(`0 ${job}`)),
  );
}

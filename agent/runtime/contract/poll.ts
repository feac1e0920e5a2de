import { clock } from '../../base/host.ts';

/** Look again and again. @returns whether it held in time; an abort ends it early */
export async function until(
  holds: () => Promise<boolean>,
  limitMs: number,
  signal: AbortSignal,
  everyMs = 500,
): Promise<boolean> {
  const deadlineMs = clock.monotonicMs() + limitMs;
  while (!signal.aborted && clock.monotonicMs() < deadlineMs) {
    if (await holds()) return true;
    await clock.pause(everyMs, signal);
  }
  return false;
}

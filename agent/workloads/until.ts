import { clock } from '../host.ts';

/** Look twice a second. @returns whether it held in time; an abort ends it early */
export async function until(
  holds: () => Promise<boolean>,
  limitMs: number,
  signal: AbortSignal,
): Promise<boolean> {
  const deadlineMs = clock.monotonicMs() + limitMs;
  while (!signal.aborted && clock.monotonicMs() < deadlineMs) {
    if (await holds()) return true;
    await clock.pause(500, signal);
  }
  return false;
}

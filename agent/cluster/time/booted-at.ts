import { boottime, clock } from '../../base/host.ts';

/** A smaller change of {@link bootedAtMs} is an error of reading two clocks. */
export const STEP_MS = 2_000;

/** When the machine started, by its wall clock of now. Only a step of that clock changes it, by as much as the step. */
export function bootedAtMs(): number {
  return clock.wallClock().getTime() - boottime.sinceBootMs();
}

/** For `Card.bootedAt`: the seconds that were said before, unless the clock was set or the machine restarted. Pure. */
export function steadyBootedAt(before: number | undefined, nowMs: number): number {
  return before !== undefined && Math.abs(nowMs - before * 1_000) < STEP_MS
    ? before
    : Math.round(nowMs / 1_000);
}

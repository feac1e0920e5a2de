import { clock } from '../../base/host.ts';

/** Wakes one loop. A call during a pass ends the next wait at once. */
export interface Bell {
  readonly ring: () => void;
  /** Heard only once the rest is over. */
  readonly change: () => void;
  /** A pass begins. */
  reset(): void;
  /** @param ms until the next pass when nothing happens, {@link clock.coalesced}; undefined: no limit */
  wait(ms: number | undefined, restMs?: number): Promise<void>;
}

const LONGEST_MS = 2 ** 31 - 1;

/** @param stop ends every wait */
export function createBell(stop: AbortSignal): Bell {
  let rung = false;
  let changed = false;
  let restsUntilMs = 0;
  let dueMs = 0;
  let cancel = () => {};
  let end: (() => void) | undefined;
  const wake = () => {
    cancel();
    end?.();
    end = undefined;
  };
  // A rest in which nothing changes costs no timer.
  const wakeAt = (atMs: number) => {
    if (end === undefined || atMs >= dueMs) return;
    cancel();
    dueMs = atMs;
    const leftMs = Math.ceil(atMs - clock.monotonicMs());
    if (leftMs > 0) cancel = clock.after(leftMs, wake);
    else wake();
  };
  stop.addEventListener('abort', wake, { once: true });
  return {
    ring() {
      rung = true;
      wake();
    },
    change() {
      changed = true;
      wakeAt(restsUntilMs);
    },
    reset() {
      rung = false;
      changed = false;
    },
    wait: (ms, restMs = 0) =>
      new Promise((resolve) => {
        if (rung || stop.aborted) return resolve();
        const nowMs = clock.monotonicMs();
        const waitMs = ms === undefined ? LONGEST_MS : clock.coalesced(ms, nowMs);
        [end, dueMs, restsUntilMs] = [resolve, nowMs + waitMs, nowMs + restMs];
        cancel = clock.after(waitMs, wake);
        if (changed) wakeAt(restsUntilMs);
      }),
  };
}

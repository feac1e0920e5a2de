import type { Time } from '../roles/deadline.ts';

/** Ends a wait early. A ring that nobody waits for is kept for the next wait. */
export interface Bell {
  readonly ring: () => void;
  /** Settles after a ring, the time, or the end of the signal. @returns whether it rang */
  wait(ms: number, signal: AbortSignal): Promise<boolean>;
}

export function createBell(time: Time): Bell {
  let rung = false;
  let waiting: AbortController | undefined;
  return {
    ring: () => {
      rung = true;
      waiting?.abort('rung');
    },
    async wait(ms, signal) {
      if (!rung && !signal.aborted) {
        waiting = new AbortController();
        const end = waiting.abort.bind(waiting, 'over');
        signal.addEventListener('abort', end, { once: true });
        await time.pause(ms, waiting.signal);
        signal.removeEventListener('abort', end);
        waiting = undefined;
      }
      const was = rung;
      rung = false;
      return was;
    },
  };
}

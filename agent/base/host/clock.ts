/** Milliseconds since some start, never going back: for durations and deadlines. */
export function monotonicMs(): number {
  return performance.now();
}

/** The time of day, for reports. A node without a battery clock may be decades off until it has synchronised. */
export function wallClock(): Date {
  return new Date();
}

/**
 * Let time pass between two looks at the inputs; an aborted signal ends it at once, without an error. Not by
 * node:timers/promises, whose end by a signal is an exception with a stack: there are many each second.
 */
export function pause(ms: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal?.aborted) return resolve();
    const end = () => {
      cancel();
      signal?.removeEventListener('abort', end);
      resolve();
    };
    const cancel = after(ms, end);
    signal?.addEventListener('abort', end, { once: true });
  });
}

/**
 * Call once, later, unless the returned function is called before. Keeps the process alive until then.
 *
 * @param ms may be negative, for a deadline that has passed: Node would warn of that in the journal
 */
export function after(ms: number, call: () => void): () => void {
  const timer = setTimeout(call, Math.max(0, ms));
  return () => clearTimeout(timer);
}

/** Like {@link after}, if the process still runs then: this does not keep it alive. */
export function afterIfRunning(ms: number, call: () => void): () => void {
  const timer = setTimeout(call, ms).unref();
  return () => clearTimeout(timer);
}

/** Call again and again until the returned function is called. Does not keep the process alive. */
export function every(ms: number, call: () => void): () => void {
  const timer = setInterval(call, ms);
  timer.unref();
  return () => clearInterval(timer);
}

const TICK_MS = 1_000;
const LONG_TICK_MS = 5_000;

/**
 * A period of whole seconds, moved so that it ends together with all others: an idle agent spends more on waking up than on
 * what it does then. It ends at most half a second late. A multiple of five seconds may end up to five seconds early, but
 * not before its half. Any other duration is a deadline, and stays.
 */
export function coalesced(ms: number, nowMs = monotonicMs()): number {
  if (ms === 0 || ms % TICK_MS !== 0) return ms;
  const endMs = Math.round((nowMs + ms) / TICK_MS) * TICK_MS;
  const earlyMs = endMs - (endMs % LONG_TICK_MS);
  return Math.ceil((ms % LONG_TICK_MS === 0 && earlyMs - nowMs >= ms / 2 ? earlyMs : endMs) - nowMs);
}

/** Like {@link every}, for a period of whole seconds that may be {@link coalesced}. */
export function aboutEvery(ms: number, call: () => void): () => void {
  const arm = (): NodeJS.Timeout =>
    setTimeout(() => {
      timer = arm();
      call();
    }, coalesced(ms)).unref();
  let timer = arm();
  return () => clearTimeout(timer);
}

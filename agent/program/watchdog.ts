import { clock } from '../base/host.ts';
import type { Log } from '../base/log.ts';
import { isSane, type ServiceManager } from '../base/systemd.ts';

/** While the main loop is stuck: it may still go on in time. */
const STUCK_MS = 500;

/**
 * Notify systemd's watchdog while the main loop makes its passes.
 *
 * @returns ends it
 */
export function feedWatchdog(
  manager: ServiceManager,
  lastPassMs: () => number,
  tell: (...words: string[]) => Promise<boolean>,
  log: Log,
): () => void {
  let cancel = () => {};
  let wasSane = true;
  const feed = () => {
    cancel();
    const { watchdogMs } = manager;
    if (watchdogMs === undefined) return;
    const sane = isSane(lastPassMs(), clock.monotonicMs());
    if (sane) void tell('WATCHDOG=1');
    else if (wasSane) log.error('the main loop is stuck; not notifying the watchdog');
    wasSane = sane;
    // Half a second early, so that the wait may be moved to end with others.
    const periodMs = watchdogMs < 2_000 ? watchdogMs * 0.75 : Math.floor((watchdogMs - 500) / 1_000) * 1_000;
    cancel = clock.after(sane ? clock.coalesced(periodMs) : Math.min(STUCK_MS, periodMs), feed);
  };
  manager.onInterval?.(feed);
  feed();
  return () => {
    manager.onInterval?.(() => {});
    cancel();
  };
}

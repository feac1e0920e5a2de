import { clock } from '../../base/host.ts';
import type { KeyChange, RoleContext } from '../../runtime/contract/workload.ts';

/** For all munges to change; a node that does not follow keeps the queue waiting no longer. */
const LIMIT_MS = 60_000;
const LOOK_MS = 250;

/** Of the slurmctld that is held here. */
interface KeyPause {
  /** @returns whether the keys may change, as far as this node goes */
  hear(change: KeyChange): boolean;
  isOn(): boolean;
  /** The keys are changing. */
  isDue(): boolean;
  /** slurmctld runs here from now on, until the signal. */
  begin(signal: AbortSignal): void;
  /** Do what there is to do until the keys change, which aborts its signal; then stop slurmctld until they have. */
  during(
    work: (signal: AbortSignal) => Promise<void>,
    context: RoleContext,
    signal: AbortSignal,
  ): Promise<void>;
}

/**
 * slurmctld drops messages from a node with another munge key, and a job whose exit it drops stays in the queue.
 * Nodes repeat messages to a stopped slurmctld. So it stops before the first munge changes its key, and starts after
 * the last.
 */
export function createKeyPause(): KeyPause {
  /** Of the whole cluster. */
  let phase: KeyChange['phase'];
  let held: AbortSignal | undefined;
  /** It took too long: this key change continues without us. */
  let isSpent = false;
  let isOn = false;
  let due = new AbortController();
  const isDue = () => (phase === 'distribute' || phase === 'use') && !isSpent;

  return {
    hear(change) {
      if (change.everywhere) phase = change.phase;
      if (phase !== 'distribute' && phase !== 'use') isSpent = false;
      if (isDue()) due.abort();
      const runs = held !== undefined && !held.aborted && !isOn;
      return change.phase !== 'distribute' || !runs || isSpent;
    },
    isOn: () => isOn,
    isDue,
    begin(signal) {
      held = signal;
    },
    async during(work, context, signal) {
      due = new AbortController();
      if (!isDue()) await work(AbortSignal.any([signal, due.signal]));
      if (signal.aborted || !isDue()) return;
      try {
        await context.restart(async () => {
          isOn = true;
          const endMs = clock.monotonicMs() + LIMIT_MS;
          while (isDue() && !signal.aborted && clock.monotonicMs() < endMs)
            await clock.pause(LOOK_MS, signal);
          isSpent = isDue();
        });
      } finally {
        isOn = false;
      }
    },
  };
}

import { clock } from '../../base/host.ts';
import type { SeenKey } from './lease.ts';

/** Of a lease: two beats are missing. */
const OVERDUE = 0.4;

/** Notices a holder that is probably dead, while most of its lease is still to be waited for. */
export function createOverdue(call: (() => unknown) | undefined) {
  let cancel = () => {};
  let isNext = false;
  return {
    /** @param next this node would be the first to take the role */
    setNext(next: boolean): void {
      isNext = next;
    },
    /** After each change of the key. */
    see(key: SeenKey | undefined): void {
      cancel();
      if (call === undefined || !isNext || key?.leaseMs === undefined) return;
      cancel = clock.after(key.leaseMs * OVERDUE, () => isNext && call());
    },
  };
}

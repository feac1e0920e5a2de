import type { Genesis } from '../../base/records/card.ts';
import type { Durable, FoundingPromise } from './durable.ts';
import { mayVote } from './genesis.ts';
import { carriersOf, isConfirmed, neededFor, roundOf } from './genesis-record.ts';
import type { Observation } from './observation.ts';

/**
 * What promises and votes change on the disk. A node decides, and then asks others or waits for the disk; meanwhile it
 * may have answered another founder. So each change is checked again at the moment of the write: undefined when the
 * node may not make it any more. All pure.
 */

/** Promise ourselves to our own proposal, before asking any other node. */
export function withPromise(durable: Durable, promise: FoundingPromise): Durable | undefined {
  const { promise: held, genesis, confirmed } = durable;
  const later = Math.max(held?.round ?? 0, genesis ? roundOf(genesis) : 0) < promise.round;
  return !confirmed && (held?.uuid === promise.uuid || later) ? { ...durable, promise } : undefined;
}

/** @param agreed a majority has promised; else the genesis needs no agreement */
export function withFounded(durable: Durable, genesis: Genesis, agreed: boolean): Durable | undefined {
  const { promise, genesis: before, confirmed } = durable;
  const allowed = agreed ? promise?.uuid === genesis.uuid : before === undefined;
  if (confirmed || !allowed) return undefined;
  const alone = { genesis, confirmed: neededFor(genesis) === 1 };
  // Our own data continues under the new genesis; a former founder's place is given up.
  if (before === undefined || before.founder === genesis.founder) return { ...durable, ...alone };
  return { promise, ...alone, staleData: true };
}

interface Adoption {
  readonly genesis: Genesis;
  /** What this node carried when it decided. */
  readonly before: Genesis | undefined;
  /** Another node confirmed that it carries it. */
  readonly held: boolean;
  /** Enough other nodes carry it, or an operator wants it: no vote is needed. */
  readonly settled: boolean;
}

export function withAdopted(
  durable: Durable,
  { genesis, before, held, settled }: Adoption,
  observation: Observation,
): Durable | undefined {
  if (durable.genesis?.uuid !== before?.uuid) return undefined;
  if (!settled && !held && !mayVote(durable, genesis, observation)) return undefined;
  return {
    promise: raised(durable.promise, genesis),
    genesis,
    confirmed: held,
    ...(before ? { staleData: true } : {}),
    // We founded it once, and have left it since: what others carry has begun, and never begins again.
    ...(genesis.founder === observation.self ? { started: true } : {}),
  };
}

/** Enough nodes carry our genesis: from here on this node never leaves it for a vote. */
export function withConfirmation(durable: Durable, observation: Observation): Durable | undefined {
  const { genesis, confirmed } = durable;
  if (genesis === undefined || confirmed) return undefined;
  const carriers = new Set([...carriersOf(genesis, observation), observation.self]);
  return isConfirmed(genesis, [...carriers]) ? { ...durable, confirmed: true } : undefined;
}

/** A vote is a promise, too: none for an earlier round may follow. */
function raised(promise: FoundingPromise | undefined, genesis: Genesis): FoundingPromise | undefined {
  const { uuid, founder, expect } = genesis;
  const round = roundOf(genesis);
  if (expect === undefined || round <= (promise?.round ?? 0)) return promise;
  return { round, founder, uuid, expect };
}

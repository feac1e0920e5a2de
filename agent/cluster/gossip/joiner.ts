import type { Log } from '../../base/log.ts';
import { type JoinInput, type JoinTries, planJoins } from './joins.ts';
import { connectSerf } from './rpc/client.ts';
import type { Endpoint } from './rpc/connection.ts';

interface Joiner {
  /**
   * Make Serf join the planned nodes, in the background and on a separate connection: an address that does not answer
   * blocks its connection for 10 s.
   *
   * @param run which of the Serfs that were started one after the other this is
   * @returns ms until there may be more to do
   */
  joinSome(endpoint: Endpoint, run: number, input: Omit<JoinInput, 'tries' | 'announced'>): number;
}

/** Nothing tells of a join that has failed. */
const RETRY_MS = 5_000;

/** @param onJoined called after each success */
export function createJoiner(log: Log, onJoined: () => void): Joiner {
  let tries: JoinTries = {};
  let busy = false;
  let announcedRun: number | undefined;
  async function join(endpoint: Endpoint, run: number, addresses: readonly string[]): Promise<void> {
    const serf = await connectSerf(endpoint);
    try {
      const reached = await serf.join(addresses);
      log.debug('serf joined', { reached, addresses: addresses.join(' ') });
      announcedRun = run;
      onJoined();
    } finally {
      serf.close();
    }
  }
  return {
    joinSome: (endpoint, run, input) => {
      const plan = planJoins({ ...input, tries, announced: announcedRun === run });
      if (busy) return Math.min(plan.againMs, RETRY_MS);
      tries = plan.tries;
      if (plan.addresses.length === 0) return plan.againMs;
      busy = true;
      join(endpoint, run, plan.addresses)
        // Serf logs who refused whom; every address is retried.
        .catch((error: Error) => log.debug('serf could not join', { reason: error.message }))
        .finally(() => {
          busy = false;
        });
      return Math.min(plan.againMs, RETRY_MS);
    },
  };
}

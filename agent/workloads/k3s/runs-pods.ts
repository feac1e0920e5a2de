import { expected } from '../../base/errors.ts';
import type { NodeWorkload } from '../../runtime/contract/workload.ts';
import { createBalance } from './balance.ts';
import { cleanUpUnit } from './config.ts';
import { createEvacuation } from './leaving.ts';
import { type Membership, placesIn, writeConfig } from './membership.ts';
import { routeServices } from './route.ts';

type Shared = Required<Pick<NodeWorkload, 'prepare' | 'tend' | 'drain' | 'leave' | 'cleanUp' | 'stopMs'>>;

/** What every node with pods does, server or not. @param own its membership, once its units are known */
export function runsPods(own: () => Membership | undefined): Shared {
  const evacuation = createEvacuation();
  const balance = createBalance();
  return {
    async prepare(context) {
      evacuation.begin();
      balance.forget();
      const membership = own();
      if (membership !== undefined) await writeConfig(context, membership);
    },
    async tend(context, signal) {
      await routeServices(context.settings.mesh.interface, signal);
      // Without nftables the holder of the address serves this node.
      await balance.tend(context, signal).catch((error) => expected(error, 'firewall.', 'program.'));
      return evacuation.tend(context);
    },
    drain: evacuation.drain,
    leave: evacuation.leave,
    cleanUp: (paths, forget) => cleanUpUnit(placesIn(paths), forget),
    stopMs: 30_000,
  };
}

import type { Facts } from '../../node/status/facts.ts';
import type { Controller, Outcome } from '../engine/controller.ts';
import type { KeyHolder } from './held-keys.ts';

/** Writes `clusterKey`: what the holder has, whoever changed it. */
export function clusterKeyController(keys: KeyHolder): Controller {
  let seen: Facts | undefined;
  return {
    name: 'cluster-key',
    inputs: ['facts'],
    outputs: ['clusterKey'],
    // A clone keeps checking whether the other machine is still there.
    whileHalted: true,
    async reconcile(view): Promise<Outcome> {
      keys.onChange(view.nudge);
      const facts = view.get('facts');
      // A seed, an enrolment or an operator may have brought a key.
      if (facts !== seen) await keys.load();
      seen = facts;
      const clusterKey = keys.now();
      return clusterKey === undefined ? {} : { outputs: { clusterKey } };
    },
  };
}

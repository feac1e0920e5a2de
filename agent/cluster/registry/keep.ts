import { KEYS } from '../../base/records/keys.ts';
import type { EtcdClient } from '../etcd/types.ts';

/**
 * Changes what a workload keeps for all its nodes, unless somebody else has changed it meanwhile.
 *
 * @param client of the whole cluster
 */
export function createKeep(client: Pick<EtcdClient, 'txn'>) {
  return async (workload: string, value: unknown, revision: string): Promise<boolean> => {
    const key = KEYS.kept(workload);
    const { succeeded } = await client.txn({
      // A key that does not exist has the revision 0.
      compare: [{ key, target: 'mod', value: revision }],
      success: [{ kind: 'put', key, value: JSON.stringify(value) }],
    });
    return succeeded;
  };
}

import { KEYS } from '../../base/records/keys.ts';
import type { EtcdClient } from '../etcd/types.ts';

type Change = readonly [workload: string, value: unknown, revision: string];

/**
 * Changes what a workload keeps for all its nodes, unless somebody else has changed it meanwhile.
 *
 * @param client of the whole cluster
 */
export function createKeep(client: Pick<EtcdClient, 'txn'>) {
  return (...change: Change): Promise<boolean> => keepTogether(client, [change]);
}

/** All of the changes, or none. */
export async function keepTogether(
  client: Pick<EtcdClient, 'txn'>,
  changes: readonly Change[],
): Promise<boolean> {
  const { succeeded } = await client.txn({
    // A key that does not exist has the revision 0.
    compare: changes.map(([name, , revision]) => ({ key: KEYS.kept(name), target: 'mod', value: revision })),
    success: changes.map(([name, value]) => ({
      kind: 'put',
      key: KEYS.kept(name),
      value: JSON.stringify(value),
    })),
  });
  return succeeded;
}

import type { EtcdClient } from './types.ts';

/**
 * Read a value and write what follows from it, again when somebody else has changed it meanwhile.
 *
 * @param next value, or undefined to remove the key; it is called once for each attempt, and what it throws ends them
 * @returns whether one of the attempts succeeded
 * @throws EtcdError without a quorum
 */
export async function changeValue(
  etcd: Pick<EtcdClient, 'range' | 'txn'>,
  key: string,
  next: (value: string | undefined) => string | undefined,
  attempts: number,
): Promise<boolean> {
  for (let tried = 0; tried < attempts; tried += 1) {
    const [found] = (await etcd.range(key)).kvs;
    const value = next(found?.value);
    const { succeeded } = await etcd.txn({
      // A key that does not exist has the revision 0.
      compare: [{ key, target: 'mod', value: found?.modRevision ?? '0' }],
      success: [value === undefined ? { kind: 'delete', key } : { kind: 'put', key, value }],
    });
    if (succeeded) return true;
  }
  return false;
}

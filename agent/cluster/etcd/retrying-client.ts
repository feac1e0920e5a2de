/**
 * etcd for the commands of operators: a call outlasts a restart or an election, and a transaction is applied once.
 *
 * A transaction whose answer was lost may have been applied, or may yet be. So each writes a receipt, and requires that
 * there is none. Whoever is in doubt tries to write that receipt first: either the transaction was applied, or it never
 * will be and is sent again with a new receipt.
 */
import { randomUUID } from 'node:crypto';
import { KEYS } from '../../base/records/keys.ts';
import { isReadOnly } from './requests.ts';
import { isPassing, outlast } from './retry.ts';
import { type EtcdClient, EtcdError, type Op, type OpResult, type Txn, type TxnResult } from './types.ts';

export type RetryingClient = Pick<EtcdClient, 'range' | 'put' | 'delete' | 'txn' | 'grantLease'>;

/** Far longer than a command waits. */
const RECEIPT_SECONDS = 900;
const APPLIED = 'applied';

/** @param limitMs how long each call waits for etcd to return */
export function createRetryingClient(client: RetryingClient, limitMs: () => number): RetryingClient {
  const again = <T>(call: () => Promise<T>) => outlast(call, limitMs());
  const retrying: RetryingClient = {
    range: (key, options) => again(() => client.range(key, options)),
    put: (key, value, options) => again(() => client.put(key, value, options)),
    delete: (key, options) => again(() => client.delete(key, options)),
    // One that was granted twice runs out unused.
    grantLease: (seconds) => again(() => client.grantLease(seconds)),
    async txn(txn) {
      if (isReadOnly(txn)) return again(() => client.txn(txn));
      const otherwise = { compare: [], success: txn.failure ?? [] };
      // A late copy fails by its receipt, and would then write the other branch: that one gets a receipt of its own.
      if (!isReadOnly(otherwise)) {
        const result = await retrying.txn({ ...txn, failure: [] });
        return result.succeeded ? result : { ...(await retrying.txn(otherwise)), succeeded: false };
      }
      const { id: lease } = await retrying.grantLease(RECEIPT_SECONDS);
      const isUnapplied = (error: unknown) => isPassing(error) && !error.outcomeUnknown;
      return outlast(() => attempt(txn, lease), limitMs(), isUnapplied);
    },
  };

  async function attempt(txn: Txn, lease: string): Promise<TxnResult> {
    const key = KEYS.receipt(randomUUID());
    const absent = { key, target: 'create', value: '0' } as const;
    try {
      const result = await client.txn({
        ...txn,
        compare: [...txn.compare, absent],
        success: [...txn.success, { kind: 'put', key, value: APPLIED, lease }],
      });
      return result.succeeded ? { ...result, responses: result.responses.slice(0, -1) } : result;
    } catch (error) {
      if (!isPassing(error) || !error.outcomeUnknown) throw error;
      const voiding: Txn = {
        compare: [absent],
        success: [{ kind: 'put', key, value: 'void', lease }],
        failure: [{ kind: 'range', key }],
      };
      const [found] = (await again(() => client.txn(voiding)).catch(inDoubt)).responses;
      const receipt = found?.kind === 'range' ? found.kvs[0] : undefined;
      const { code, message, evidence } = error;
      if (receipt?.value !== APPLIED)
        throw new EtcdError({
          code: code === 'etcd.rejected' ? 'etcd.unreachable' : code,
          message,
          evidence,
        });
      const revision = receipt.modRevision;
      const responses = await Promise.all(txn.success.map((op) => responseTo(op, revision))).catch(inDoubt);
      return { succeeded: true, revision, responses };
    }
  }

  /** From the store as it was just before the transaction. */
  async function responseTo(op: Op, revision: string): Promise<OpResult> {
    if (op.kind === 'put') return { kind: 'put' };
    const { kind, key, ...options } = op;
    const { kvs, more } = await retrying.range(key, { ...options, revision: String(BigInt(revision) - 1n) });
    return kind === 'delete' ? { kind, deleted: kvs.length } : { kind, kvs, more };
  }

  return retrying;
}

function inDoubt(cause: unknown): never {
  if (!(cause instanceof EtcdError)) throw cause;
  throw new EtcdError({
    code: cause.code,
    message: `${cause.message}; the change may have been applied`,
    evidence: cause.evidence,
    fix: 'repeat the command when node-agent status shows a quorum',
    outcomeUnknown: true,
    cause,
  });
}

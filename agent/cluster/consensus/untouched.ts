import { KEYS, PREFIX } from '../../base/records/keys.ts';
import { accountRecord, groupRecord, parseValue } from '../../base/records/records.ts';
import type { EtcdClient, KeyValue } from '../etcd/types.ts';
import { isAgentsKey } from './keys.ts';

/** Enough for the keys of all accounts that settings can name. */
const MOST_KEYS = 5_000;

/**
 * Whether etcd holds only what agents write in any cluster: no keys of other programs, and no accounts or groups but
 * those of the settings.
 *
 * @throws EtcdError
 */
export async function isUntouched(client: Pick<EtcdClient, 'txn' | 'range'>): Promise<boolean> {
  // A prefix must not be empty, so each first character is queried separately; names of keys are text.
  const firsts = Array.from({ length: 0x7f - 0x20 }, (_, index) => String.fromCharCode(0x20 + index));
  const { responses } = await client.txn({
    compare: [],
    success: firsts.map((key) => ({ kind: 'range', key, prefix: true, limit: MOST_KEYS, keysOnly: true })),
  });
  const isOurs = ({ key }: KeyValue) => isAgentsKey(key);
  if (responses.some((it) => it.kind === 'range' && (it.more || !it.kvs.every(isOurs)))) return false;
  return hasOnlyFirstAccounts((await client.range(PREFIX, { prefix: true })).kvs);
}

/** An account of the settings is written in one transaction with its mark: any later change shows in its revision. */
function hasOnlyFirstAccounts(kvs: readonly KeyValue[]): boolean {
  const below = (prefix: string) => kvs.filter(({ key }) => key.startsWith(prefix));
  const revisions = (found: readonly KeyValue[]) => found.map(({ modRevision }) => modRevision).join();
  const accounts = below(KEYS.account(''));
  const groups = accounts.flatMap(({ value }) => parseValue(accountRecord, value)?.groups ?? []);
  return (
    revisions(accounts) === revisions(below(KEYS.firstAccount(''))) &&
    below(KEYS.group('')).every(({ value }) => groups.includes(parseValue(groupRecord, value)?.id ?? 0))
  );
}

import * as path from 'node:path';
import * as z from 'zod';
import { files } from '../../base/host.ts';
import { readRecord } from '../../base/own-record.ts';
import { KEYS } from '../../base/records/keys.ts';
import { ACCOUNT_IDS, nextAccountId } from '../../base/records/records.ts';
import type { EtcdClient, Op } from '../etcd/types.ts';
import { readRegistry } from '../registry/read.ts';
import type { Accounts } from '../registry/registry.ts';
import { wasGiven } from './ids.ts';

/** On this node's own disk: a recovery may restore older data to etcd, but not this file. */
const schema = z.object({
  nextId: nextAccountId,
  /** Ids of the accounts that may log in. */
  enabled: z.array(z.int()),
  /** Ids that operators chose, of all accounts that this node has known. */
  chosen: z.array(z.int()).default([]),
  /** The record that says where their home directories are. */
  home: z.string().optional(),
});
const LIMIT = 1024 * 1024;
/** Ids that other nodes may have seen given while this one was off. */
const UNSEEN = 1_000;

function fileIn(state: string): string {
  return path.join(state, 'accounts.json');
}

function keptIn(state: string): Promise<z.output<typeof schema> | undefined> {
  return readRecord(fileIn(state), LIMIT, schema);
}

/** As this node last knew them. */
export async function keptEnabled(state: string): Promise<readonly number[]> {
  return (await keptIn(state))?.enabled ?? [];
}

export function enabledIds({ users }: Accounts): readonly number[] {
  return users.filter(({ disabled }) => !disabled).map(({ id }) => id);
}

export async function keepAccounts(state: string, accounts: Accounts, home?: string): Promise<void> {
  const { nextId, users } = accounts;
  const known = [...((await keptIn(state))?.chosen ?? []), ...users.map(({ id }) => id)];
  const chosen = [...new Set(known)].filter((id) => !wasGiven(id, nextId));
  const kept = { nextId, enabled: enabledIds(accounts), chosen, home };
  await files.writeDurable(fileIn(state), `${JSON.stringify(kept)}\n`, 0o600);
}

/**
 * What older data must not bring back: an earlier place of the homes, ids that were given since, and
 * accounts that were removed or disabled since.
 * Those are there again, but disabled.
 *
 * @param etcd the recovered data, on this node alone
 * @returns their names
 */
export async function carryAccounts(
  etcd: Pick<EtcdClient, 'range' | 'txn'>,
  state: string,
): Promise<readonly string[]> {
  const kept = await keptIn(state);
  const { accounts } = await readRegistry(etcd);
  const known = Math.max(kept?.nextId ?? 0, accounts?.nextId ?? 0);
  if (known === 0) return [];
  const nextId = Math.min(known + UNSEEN, ACCOUNT_IDS.last + 1);
  const enabled = new Set(kept?.enabled);
  const wasKnown = (id: number) => wasGiven(id, kept?.nextId ?? 0) || kept?.chosen.includes(id) === true;
  const closed = (accounts?.users ?? []).filter(
    ({ id, disabled }) => !disabled && wasKnown(id) && !enabled.has(id),
  );
  const writes = [
    { kind: 'put', key: KEYS.nextAccountId, value: String(nextId) },
    ...(kept?.chosen ?? [])
      .filter((id) => id >= nextId && id <= ACCOUNT_IDS.last)
      .map((id): Op => ({ kind: 'put', key: KEYS.chosenId(id), value: '' })),
    ...closed.map(
      ({ name, ...record }): Op => ({
        kind: 'put',
        key: KEYS.account(name),
        value: JSON.stringify({ ...record, disabled: true, logouts: (record.logouts ?? 0) + 1 }),
      }),
    ),
  ] as const satisfies readonly Op[];
  if (kept?.home !== undefined)
    await etcd.txn({ compare: [], success: [{ kind: 'put', key: KEYS.kept('home'), value: kept.home }] });
  for (const write of writes) await etcd.txn({ compare: [], success: [write] });
  return closed.map(({ name }) => name);
}

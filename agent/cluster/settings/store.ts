/** The cluster's settings in etcd. Each write is a compare-and-swap of one record. */
import type * as z from 'zod';
import { AgentError } from '../../base/errors.ts';
import { KEYS } from '../../base/records/keys.ts';
import {
  type HistoryRecord,
  historyRecord,
  NO_SETTINGS,
  type Revision,
  type SettingsRecord,
  settingsRecord,
  type Trial,
} from '../../base/records/settings.ts';
import type { EtcdClient, Op } from '../etcd/types.ts';

export type SettingsEtcd = Pick<EtcdClient, 'range' | 'txn'>;

export interface Stored extends SettingsRecord {
  /** '0' before the first change. */
  readonly modRevision: string;
}

export const HISTORY_LENGTH = 50;

/** @throws AgentError `config.unreadable`; EtcdError without a quorum */
export async function readStored(etcd: SettingsEtcd): Promise<Stored> {
  const [found] = (await etcd.range(KEYS.settings)).kvs;
  if (found === undefined) return { version: 1, current: NO_SETTINGS, last: 0, modRevision: '0' };
  const record = parsed(settingsRecord, found.value);
  if (record !== undefined) return { ...record, modRevision: found.modRevision };
  throw new AgentError({
    code: 'config.unreadable',
    exit: 'refused',
    message: "the cluster's settings were written by a newer Cluster-OS, or are damaged",
    fix: 'update the agent of this node; until then it uses its last copy',
  });
}

/** Undefined while it is on trial, and when it is too old. @throws EtcdError */
export async function readRevision(etcd: SettingsEtcd, number: number): Promise<HistoryRecord | undefined> {
  if (number === 0) return { version: 1, ...NO_SETTINGS };
  const [found] = (await etcd.range(KEYS.settingsRevision(number))).kvs;
  return found && parsed(historyRecord, found.value);
}

/** @returns false when somebody else was faster */
export function startTrial(etcd: SettingsEtcd, before: Stored, trial: Trial): Promise<boolean> {
  return swap(etcd, before, { version: 1, current: before.current, trial, last: trial.revision.number }, []);
}

/**
 * Make a revision the current one, or record why it was taken back. Both end a trial.
 *
 * @returns false when somebody else was faster
 */
export function conclude(
  etcd: SettingsEtcd,
  before: Stored,
  revision: Revision,
  takenBack?: string,
): Promise<boolean> {
  const { number } = revision;
  const current = takenBack === undefined ? revision : before.current;
  const entry: HistoryRecord = { version: 1, ...revision, takenBack };
  return swap(etcd, before, { version: 1, current, last: number }, [
    { kind: 'put', key: KEYS.settingsRevision(number), value: JSON.stringify(entry) },
    { kind: 'delete', key: KEYS.settingsRevision(number - HISTORY_LENGTH) },
  ]);
}

/** By the stamp of the registry. Pure. */
export function isOnTrial(stamp: string | undefined): boolean {
  return stamp?.endsWith(' -') === false;
}

async function swap(
  etcd: SettingsEtcd,
  before: Stored,
  after: SettingsRecord,
  more: readonly Op[],
): Promise<boolean> {
  const stamp = `${after.current.id} ${after.last} ${after.trial?.revision.id ?? '-'}`;
  const { succeeded } = await etcd.txn({
    compare: [{ key: KEYS.settings, target: 'mod', value: before.modRevision }],
    success: [
      { kind: 'put', key: KEYS.settings, value: JSON.stringify(after) },
      { kind: 'put', key: KEYS.settingsStamp, value: stamp },
      ...more,
    ],
  });
  return succeeded;
}

function parsed<T>(schema: z.ZodType<T>, value: string): T | undefined {
  try {
    return schema.safeParse(JSON.parse(value)).data;
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    return undefined;
  }
}

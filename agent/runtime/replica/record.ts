import * as z from 'zod';
import { AgentError } from '../../base/errors.ts';
import { KEYS, STATES } from '../../base/records/keys.ts';
import { nodeId, parseValue } from '../../base/records/records.ts';
import type { EtcdClient } from '../../cluster/etcd/types.ts';
import { fencedTxn } from '../roles/fence.ts';
import { wholeSchema } from './pack.ts';
import { fenceOf } from './position.ts';

export const recordKey = (role: string) => `${STATES}${role}`;

const MOST_COPIES = 16;

export const commitSchema = wholeSchema.extend({
  /** Of the last holder, written before its units started. */
  epoch: z.string().regex(/^\d{1,20}$/),
  /** Position of the generation's last pack; '' while no holder has committed one. */
  at: z.string().max(60),
  /** Ids of the nodes that have it. */
  copies: z.array(nodeId).max(MOST_COPIES),
  /** An operator allows the next holder to begin with an older one; see `allowOlder`. */
  older: z.boolean().optional(),
});

/** What counts as the state of a role: the one generation that its next holder begins with. */
export type CommitRecord = z.infer<typeof commitSchema>;

/** Who has a generation, with those who have it since. Pure. */
export function joinCopies(copies: readonly string[], more: readonly string[]): string[] {
  return [...new Set([...more, ...copies])].slice(0, MOST_COPIES).sort();
}

/** A record and etcd's revision of it, '0' when there is none. */
export interface SeenRecord {
  readonly record?: CommitRecord | undefined;
  readonly mod: string;
}

/** Linearizable. @throws AgentError when etcd does not answer, `replica.record` for what cannot be read */
export async function readRecord(client: Pick<EtcdClient, 'range'>, role: string): Promise<SeenRecord> {
  const [kv] = (await client.range(recordKey(role))).kvs;
  if (kv === undefined) return { mod: '0' };
  const record = parseValue(commitSchema, kv.value);
  if (record !== undefined) return { record, mod: kv.modRevision };
  // To begin without a state because of this would lose it.
  throw new AgentError({
    code: 'replica.record',
    exit: 'refused',
    message: `cannot read the state record of ${role} in etcd`,
    evidence: kv.value.slice(0, 200),
    fix: 'run the same version of the agent on all nodes',
  });
}

/**
 * Write the record over the one that was seen, as the holder of the role.
 *
 * @returns its revision, or undefined when it was not written: read again. What is written late, after a call that got
 *   no answer, is written over nothing newer
 * @throws AgentError when etcd does not answer; `replica.lost` when the role is no longer ours
 */
export async function writeRecord(
  client: Pick<EtcdClient, 'txn'>,
  role: string,
  record: CommitRecord,
  mod: string,
): Promise<string | undefined> {
  const key = recordKey(role);
  const put = { kind: 'put', key, value: JSON.stringify(record) } as const;
  const { succeeded, revision, responses } = await fencedTxn(client, role, fenceOf(record.epoch), [put], {
    compare: [{ key, target: 'mod', value: mod }],
    failure: [{ kind: 'range', key: KEYS.role(role) }],
  });
  if (succeeded) return revision;
  const [held] = responses;
  const isOurs = held?.kind === 'range' && held.kvs[0]?.createRevision === fenceOf(record.epoch);
  if (isOurs) return undefined;
  throw new AgentError({
    code: 'replica.lost',
    exit: 'refused',
    message: `the role ${role} moved to another node: this node no longer saves its state`,
  });
}

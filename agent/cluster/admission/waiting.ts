/** The members' side of machines that come to a closed cluster with an old seed. */
import { createHash } from 'node:crypto';
import * as z from 'zod';
import { AgentError } from '../../base/errors.ts';
import { KEYS } from '../../base/records/keys.ts';
import { nodeName, parseValue, waitingRecord } from '../../base/records/records.ts';
import type { Done } from '../engine/done.ts';
import type { EtcdClient } from '../etcd/types.ts';
import { readRegistry } from '../registry/read.ts';
import type { Registry, Waiting } from '../registry/registry.ts';

type WaitingEtcd = Pick<EtcdClient, 'range' | 'txn' | 'grantLease'>;

/** It travels as a request for a new key: the only kind that a replaced key may send. */
export const application = z.object({ applicant: nodeName });
/** Without a key, the machine waits. */
export const verdict = z.object({ closed: z.literal(true), clusterKey: z.string().max(64).optional() });

const LISTED_SECONDS = 600;
/** Whoever has an old stick can invent machines. */
const MOST_WAITING = 256;
/** Crockford's: no letter looks like a digit. */
const DIGITS = '0123456789ABCDEFGHJKMNPQRSTVWXYZ';

/** 60 bits of a node's id, for typing. No secret: only that node can prove the id. Pure. */
export function codeOf(id: string): string {
  const digits = [...createHash('sha256').update(id).digest().subarray(0, 12)].map(
    (byte) => DIGITS[byte % 32],
  );
  return digits.join('').replace(/.{4}(?!$)/g, '$&-');
}

function plain(code: string): string {
  return code
    .toUpperCase()
    .replace(/[\s\p{Pd}]/gu, '')
    .replace(/[IL]/g, '1')
    .replaceAll('O', '0');
}

/**
 * Lists the machine, and gives it the key once it is admitted.
 *
 * @param key undefined while it is being replaced
 * @param enter puts it on the list
 * @throws EtcdError
 */
export async function answerApplicant(
  etcd: WaitingEtcd,
  { waiting = [] }: Pick<Registry, 'waiting'>,
  applicant: Omit<Waiting, 'admitted'>,
  key: () => Promise<Buffer | undefined>,
  enter: () => Promise<unknown> = () => list(etcd, { ...applicant, admitted: false }),
): Promise<z.infer<typeof verdict>> {
  const listed = waiting.find(({ id }) => id === applicant.id);
  if (listed === undefined && waiting.length < MOST_WAITING) await enter();
  if (!listed?.admitted) return { closed: true };
  const clusterKey = (await key())?.toString('base64');
  // This node's copy may be older than an eviction.
  const [kv] = (await etcd.range(KEYS.waiting(applicant.id))).kvs;
  return parseValue(waitingRecord, kv?.value ?? '')?.admitted
    ? { closed: true, clusterKey }
    : { closed: true };
}

/** @throws AgentError `admit.unknown`; EtcdError */
export async function admit(etcd: WaitingEtcd, code: string): Promise<Done> {
  const { waiting = [] } = await readRegistry(etcd);
  const found = waiting.find(({ id }) => plain(codeOf(id)) === plain(code));
  if (found === undefined) {
    throw new AgentError({
      code: 'admit.unknown',
      exit: 'usage',
      message:
        waiting.length === 0 ? 'no machine is waiting for admission' : 'no waiting machine has this code',
      fix: 'start the machine, and read the code on its console or in its node-agent status',
    });
  }
  await list(etcd, { ...found, admitted: true });
  return {
    done: `admitted ${found.name} (${found.address})`,
    note: 'Run node-agent members to see when it has joined.',
  };
}

async function list(etcd: WaitingEtcd, { id, ...record }: Waiting): Promise<void> {
  const [key, { id: lease }] = [KEYS.waiting(id), await etcd.grantLease(LISTED_SECONDS)];
  await etcd.txn({
    compare: record.admitted ? [] : [{ key, target: 'create', value: '0' }],
    success: [{ kind: 'put', key, value: JSON.stringify(record), lease }],
  });
}

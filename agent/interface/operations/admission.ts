import { randomBytes } from 'node:crypto';
import * as z from 'zod';
import { expected } from '../../base/errors.ts';
import { KEYS } from '../../base/records/keys.ts';
import { evictedRecord, parseValue } from '../../base/records/records.ts';
import { firstFew } from '../../base/terminal/table.ts';
import { CLOSED } from '../../cluster/admission/admission.ts';
import { admit } from '../../cluster/admission/waiting.ts';
import { closing, lockOutStep } from '../../cluster/cluster-key/lock-out.ts';
import { withoutCoreSupport } from '../../cluster/cluster-key/recipients.ts';
import { addRecipient, readRotation, takeSealed } from '../../cluster/cluster-key/rotation-records.ts';
import { doneSchema } from '../../cluster/engine/done.ts';
import { selfIn } from '../../cluster/engine/self.ts';
import type { Op } from '../../cluster/etcd/types.ts';
import { readRegistry } from '../../cluster/registry/read.ts';
import type { Registry } from '../../cluster/registry/registry.ts';
import { hasCoreSecret } from '../../node/identity/core-secret.ts';
import { fingerprint, wireguardKeys } from '../../node/identity/keys.ts';
import { defineOperation, emptyRequest } from '../../runtime/contract/operation.ts';
import { notNow } from '../../runtime/contract/preconditions.ts';
import type { CoreContext } from './context.ts';

export const showAdmission = defineOperation({
  method: 'GET',
  path: '/v1/admission',
  summary: 'show whether the cluster is closed, as etcd has it now',
  /** Empty in a cluster that an older agent founded, until it is closed. */
  response: z.object({ closed: z.boolean().optional() }),
  needs: ['quorum'],
  handle: async ({ etcd }: CoreContext) => ({ closed: (await readRegistry(etcd)).admission?.closed }),
});

export const closeAdmission = defineOperation({
  method: 'POST',
  path: '/v1/admission/close',
  summary: 'replace the cluster key, and admit machines with an old seed only by their code',
  request: emptyRequest,
  response: doneSchema,
  needs: ['quorum'],
  async handle(context: CoreContext) {
    const { admission, nodes, evicted, locksOut } = await readRegistry(context.etcd);
    const key = context.get('clusterKey')?.current;
    const hasCore = key !== undefined && hasCoreSecret(key);
    const older = hasCore ? [] : withoutCoreSupport(nodes, evicted);
    const notes = older.length === 0 ? [] : [staysOnAll(older)];
    if (admission?.closed && (hasCore || locksOut || older.length > 0))
      return { done: 'the cluster is closed already', note: notes[0] };
    await context.etcd.txn({ compare: [], success: closingOf(context, admission) });
    await beginLockOut(context);
    return { done: 'the cluster is closing', note: [CLOSED, ...notes].join('\n') };
  },
});

function staysOnAll(older: readonly string[]): string {
  return `Password hashes stay on all nodes, because of the older agent on ${firstFew(older)}. Update it, then run this command again.`;
}

export const admitMachine = defineOperation({
  method: 'POST',
  path: '/v1/admit',
  summary: 'admit a waiting machine by its code',
  request: z.strictObject({ code: z.string().max(100) }),
  response: doneSchema,
  needs: ['quorum'],
  handle: ({ etcd }: CoreContext, { code }) => admit(etcd, code),
});

export function closingOf({ get, now }: CoreContext, admission: Registry['admission']): Op[] {
  const held = get('clusterKey');
  if (held === undefined) throw notNow('this node holds no cluster key');
  return closing(admission, held, now());
}

/** At once: a `readmit` may follow. */
export async function beginLockOut(context: CoreContext): Promise<void> {
  await lockOutStep({ ...context, randomBytes, wallClock: context.now }, context).catch((error) =>
    expected(error, 'etcd.', 'rotation.'),
  );
}

/** Seals the newest cluster key for an evicted node, which gets it once it is readmitted. */
export async function sealForEvicted({ etcd, get }: CoreContext, id: string): Promise<void> {
  const [kv] = (await etcd.range(KEYS.evicted(id))).kvs;
  const meshKey = parseValue(evictedRecord, kv?.value ?? '')?.meshKey;
  if (meshKey === undefined) return;
  const rotation = (await readRotation(etcd))?.rotation;
  const [current, self] = [get('clusterKey')?.current, selfIn({ get })?.identity];
  if (rotation === undefined || current === undefined || self === undefined) return;
  const isHeld = fingerprint(current) === rotation.newFingerprint;
  const key = isHeld
    ? current
    : await takeSealed(etcd, rotation, self.id, wireguardKeys(self.seed).privateKey);
  if (key !== undefined) await addRecipient(etcd, rotation.id, { id, meshKey }, key, randomBytes(32));
}

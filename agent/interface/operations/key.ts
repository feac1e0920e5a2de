import { randomBytes } from 'node:crypto';
import { count } from '../../base/plural.ts';
import { keepersIn, recipientsOf } from '../../cluster/cluster-key/recipients.ts';
import { beginRotation } from '../../cluster/cluster-key/rotation-records.ts';
import { doneSchema } from '../../cluster/engine/done.ts';
import { readRegistry } from '../../cluster/registry/read.ts';
import { hasCoreSecret } from '../../node/identity/core-secret.ts';
import { defineOperation, emptyRequest } from '../../runtime/contract/operation.ts';
import { notNow } from '../../runtime/contract/preconditions.ts';
import type { CoreContext } from './context.ts';

export const rotateKey = defineOperation({
  method: 'POST',
  path: '/v1/rotate-key',
  summary: 'start a rotation of the cluster key, and revoke all enrolment tokens',
  request: emptyRequest,
  response: doneSchema,
  needs: ['quorum'],
  async handle({ etcd, get, now }: Pick<CoreContext, 'etcd' | 'get' | 'now'>) {
    const key = get('clusterKey')?.current;
    if (key === undefined) throw notNow('this node holds no cluster key');
    // Not this node's copy: after a restart of etcd it may lack an eviction or a node.
    const { nodes, evicted, locksOut } = await readRegistry(etcd);
    if (locksOut)
      return {
        done: 'the cluster key is being replaced already',
        note: 'To follow the change: node-agent events -f.',
      };
    const recipients = recipientsOf(nodes, evicted, get('facts')?.settings.settings?.mesh.range ?? '');
    if (recipients.length === 0) throw notNow('no node has registered in the cluster yet');
    const { rotation, endedTokens } = await beginRotation(etcd, recipients, key, randomBytes, now(), {
      reached: get('clusterKey')?.reached?.number,
      core: hasCoreSecret(key) ? keepersIn(get('consensus')) : undefined,
    });
    return {
      done: `the cluster key changes from ${rotation.oldFingerprint} to ${rotation.newFingerprint} on ${count(recipients.length, 'node')}`,
      note: `Revoked enrolment tokens: ${endedTokens}.\nTo follow the change: node-agent events -f. Nodes that are off now get the new key automatically if they return within 30 days.`,
    };
  },
});

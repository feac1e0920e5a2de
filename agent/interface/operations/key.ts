import { randomBytes } from 'node:crypto';
import { count } from '../../base/plural.ts';
import { beginRotation, type Recipient } from '../../cluster/cluster-key/rotation-records.ts';
import { verifyCard } from '../../cluster/discovery/card.ts';
import { doneSchema } from '../../cluster/engine/done.ts';
import { readRegistry } from '../../cluster/registry/read.ts';
import type { RegisteredNode } from '../../cluster/registry/registry.ts';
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
  async handle({ etcd, get, now }: CoreContext) {
    const key = get('clusterKey')?.current;
    if (key === undefined) throw notNow('this node holds no cluster key');
    // Not this node's copy: after a restart of etcd it may lack an eviction or a node.
    const { nodes, evicted } = await readRegistry(etcd);
    const recipients = recipientsOf(nodes, evicted, get('facts')?.settings.settings?.mesh.range ?? '');
    if (recipients.length === 0) throw notNow('no node has registered in the cluster yet');
    const { rotation, endedTokens } = await beginRotation(etcd, recipients, key, randomBytes, now(), {
      reached: get('clusterKey')?.reached?.number,
    });
    return {
      done: `the cluster key changes from ${rotation.oldFingerprint} to ${rotation.newFingerprint} on ${count(recipients.length, 'node')}`,
      note: `Revoked enrolment tokens: ${endedTokens}.\nTo follow the change: node-agent events -f. Nodes that are off now get the new key automatically if they return within 30 days.`,
    };
  },
});

/**
 * Who gets the new key: registered, not evicted, with a card that its own identity has signed. What stands in etcd may
 * have been written by anyone who held the key: an unsigned mesh key could be a thief's. Pure.
 */
export function recipientsOf(
  nodes: readonly RegisteredNode[],
  evicted: readonly string[],
  range: string,
): readonly Recipient[] {
  return nodes.flatMap(({ id, signed }): Recipient[] => {
    const card = verifyCard(signed, { keys: 'trusted', range }).known?.card;
    // The card speaks for the node that it names, and for no other.
    return card?.id !== id || evicted.includes(id) ? [] : [{ id, meshKey: card.meshKey }];
  });
}

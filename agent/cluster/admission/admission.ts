import { AgentError, expected } from '../../base/errors.ts';
import { KEYS } from '../../base/records/keys.ts';
import type { Done } from '../engine/done.ts';
import type { EtcdClient, Op, OpResult } from '../etcd/types.ts';
import type { EvictRequest } from './requests.ts';
import { countOfTokens, END_TOKENS, endedTokens } from './token-store.ts';

interface AdmissionDeps {
  readonly etcd: Pick<EtcdClient, 'txn'>;
  readonly self: () => string | undefined;
  /** Serf's force-leave with prune: the member is forgotten at once. */
  readonly forceLeave: (id: string) => Promise<void>;
  readonly now: () => Date;
}

/**
 * Remove a node everywhere. The record in etcd is what counts: every node refuses the identity and takes it out
 * of its mesh, and the leader takes its vote.
 *
 * @param node id
 * @param closing for the same transaction, if the cluster key is to be replaced
 * @throws AgentError `evict.self`; EtcdError without a quorum
 */
export async function evict(
  deps: AdmissionDeps,
  node: string,
  request: EvictRequest = {},
  closing: readonly Op[] = [],
): Promise<Done> {
  const { name, meshKey, revokeTokens = false } = request;
  if (node === deps.self()) {
    throw new AgentError({
      code: 'evict.self',
      exit: 'usage',
      message: 'a node cannot evict itself',
      fix: 'run node-agent leave, or run evict on another node',
    });
  }
  const value = JSON.stringify({ at: deps.now().toISOString(), by: deps.self(), name, meshKey });
  const key = KEYS.evicted(node);
  const tokens: readonly Op[] = revokeTokens
    ? END_TOKENS
    : [{ kind: 'range', key: KEYS.tokenLife(''), prefix: true, keysOnly: true }];
  const { succeeded, responses } = await deps.etcd.txn({
    compare: [{ key, target: 'create', value: '0' }],
    success: [...tokens, { kind: 'put', key, value }, ...closing],
    failure: [...tokens, ...closing],
  });
  // Serf only shows it sooner: all nodes refuse the evicted one anyway.
  const pruned = await deps.forceLeave(node).then(
    () => true,
    (error) => expected(error, 'gossip.') ?? false,
  );
  return {
    done: `${name === undefined ? node : `${name} (${node})`} ${succeeded ? 'is evicted' : 'was already evicted'}`,
    note: [
      `${pruned ? '' : 'Gossip still lists it for a while. '}To let it return: node-agent readmit ${name ?? node}.`,
      ...tokenNote(responses[0]),
      closing.length > 0
        ? CLOSED
        : 'It still knows the cluster key. To replace the key: node-agent key rotate.',
    ].join('\n'),
  };
}

export const CLOSED = `The cluster key is being replaced; node-agent status shows when that is done.
New machines now need a token, or node-agent admit with the code on their console.`;

/** It may have read tokens, or made some. */
function tokenNote(response: OpResult | undefined): string[] {
  if (response?.kind !== 'range') return [`Revoked: ${countOfTokens(endedTokens(response))}.`];
  const { length } = response.kvs;
  if (length === 0) return [];
  return [
    `It may have read ${countOfTokens(length)}: node-agent token list, node-agent token revoke ID; key rotate revokes all.`,
  ];
}

/** @throws AgentError `readmit.not-evicted`; EtcdError without a quorum */
export async function readmit({ etcd }: AdmissionDeps, node: string): Promise<Done> {
  const key = KEYS.evicted(node);
  const { succeeded } = await etcd.txn({
    compare: [{ key, target: 'create', result: '!=', value: '0' }],
    success: [{ kind: 'delete', key }],
  });
  if (succeeded) {
    return {
      done: `${node} is readmitted`,
      note: 'It joins automatically; if it does not, see node-agent status there.',
    };
  }
  throw new AgentError({
    code: 'readmit.not-evicted',
    exit: 'usage',
    message: `${node} is not evicted`,
    fix: 'list the nodes: node-agent members',
  });
}

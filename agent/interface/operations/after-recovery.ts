import { KEYS } from '../../base/records/keys.ts';
import { carryAccounts } from '../../cluster/accounts/kept-accounts.ts';
import { carryOver, loadKeptEvictions } from '../../cluster/admission/kept-evictions.ts';
import { countOfTokens, END_TOKENS, endedTokens } from '../../cluster/admission/token-store.ts';
import type { KeyHolder } from '../../cluster/cluster-key/held-keys.ts';
import { recipientsOf } from '../../cluster/cluster-key/recipients.ts';
import { isSentWith } from '../../cluster/cluster-key/rotation.ts';
import { beginRotation, type Recipient, readRotation } from '../../cluster/cluster-key/rotation-records.ts';
import type { KnownCard } from '../../cluster/engine/resources.ts';
import type { EtcdClient } from '../../cluster/etcd/types.ts';
import { readRegistry } from '../../cluster/registry/read.ts';
import { hasCoreSecret } from '../../node/identity/core-secret.ts';
import type { Identity } from '../../node/identity/identity.ts';
import { wireguardKeys } from '../../node/identity/keys.ts';

interface RecoveredDeps {
  readonly state: string;
  readonly identity: Identity;
  readonly keys: KeyHolder;
  /** The verified cards of other nodes. */
  readonly cards: readonly KnownCard[];
  /** Of the mesh, such as 10.42.0.0/16. */
  readonly meshRange: string;
  readonly now: Date;
  /** From the system's generator. */
  readonly random: (bytes: number) => Buffer;
}

/**
 * What older data must not bring back, written before any other node can connect: evicted nodes stay evicted, all
 * tokens are revoked, and after a snapshot the cluster key is replaced at once, since the key of the snapshot may be
 * an old one that a thief knows.
 *
 * @param etcd the recovered data, on this node alone
 * @returns sentences for the operator
 */
export async function afterRecovery(
  etcd: Pick<EtcdClient, 'range' | 'put' | 'delete' | 'txn'>,
  deps: RecoveredDeps,
  rotate: boolean,
): Promise<readonly string[]> {
  const kept = await loadKeptEvictions(deps.state);
  const carried = await carryOver(etcd, kept, deps.now);
  const said: string[] = [];
  if (carried.length > 0) {
    const names = carried.map((id) => kept.evicted[id] ?? id).join(', ');
    said.push(`Evictions missing from the data, now restored: ${names}.`);
  }
  const closed = await carryAccounts(etcd, deps.state);
  if (closed.length > 0) {
    said.push(
      `Disabled accounts that were removed or disabled after this data was written: ${closed.join(', ')}; see node-agent user list.`,
    );
  }
  if (!rotate && !(await lacksNewSecret(etcd, deps))) {
    const { responses } = await etcd.txn({ compare: [], success: END_TOKENS });
    return [...said, tokensEnded(endedTokens(responses[0]))];
  }
  const { keys, identity } = deps;
  const held = keys.now();
  // The key that others send with: during a rotation, that may be the next one.
  if (held?.next !== undefined) await (isSentWith(held.next) ? keys.adopt(held.next) : keys.forgetNext());
  const current = keys.now()?.current;
  if (current === undefined) throw new Error('this node holds no cluster key');
  const recipients = await recipientsIn(etcd, deps);
  const begun = await beginRotation(etcd, recipients, current, deps.random, deps.now, {
    reached: held?.reached?.number,
    instead: true,
    core: hasCoreSecret(current) ? [identity.id] : undefined,
  });
  const { oldFingerprint, newFingerprint } = begun.rotation;
  return [
    ...said,
    tokensEnded(begun.endedTokens),
    `The cluster key changes from ${oldFingerprint} to ${newFingerprint}: node-agent events -f. Nodes that are off now need this command when they return: node-agent recover --follow ${identity.id.slice(0, 8)}`,
  ];
}

/** A rotation is under way whose core secret only the lost nodes had: it could never end. */
async function lacksNewSecret(
  etcd: Pick<EtcdClient, 'range'>,
  { keys, identity }: RecoveredDeps,
): Promise<boolean> {
  const { phase = 'done', newFingerprint = '' } = (await readRotation(etcd))?.rotation ?? {};
  if (phase === 'done' || keys.now()?.secrets?.[newFingerprint] !== undefined) return false;
  const { kvs } = await etcd.range(KEYS.sealedSecret(newFingerprint, ''), { prefix: true, keysOnly: true });
  return kvs.length > 0 && kvs.every(({ key }) => key !== KEYS.sealedSecret(newFingerprint, identity.id));
}

/** All nodes registered in the data, and all that joined after it was written. */
async function recipientsIn(
  etcd: Pick<EtcdClient, 'range'>,
  { identity, cards, meshRange }: RecoveredDeps,
): Promise<readonly Recipient[]> {
  const registry = await readRegistry(etcd);
  const later = cards.filter(({ card }) => !registry.evicted.includes(card.id));
  const self = { id: identity.id, meshKey: wireguardKeys(identity.seed).publicKey.toString('base64') };
  const all = [
    ...recipientsOf(registry.nodes, registry.evicted, meshRange),
    ...later.map(({ card: { id, meshKey } }) => ({ id, meshKey })),
    self,
  ];
  return [...new Map(all.map((one) => [one.id, one])).values()];
}

function tokensEnded(count: number): string {
  return `Revoked: ${countOfTokens(count)}; create new ones with node-agent token create.`;
}

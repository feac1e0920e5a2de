import { type CoreSecrets, hasCoreSecret } from './core-secret.ts';
import { clusterSubkey, fingerprint } from './keys.ts';
import type { RetiredKey } from './retired-keys.ts';

/**
 * The cluster key as this node holds it: two keys count while it is being changed.
 *
 * The way from the seed to each engine: `node/node-facts.ts` puts the key of a seed on the disk; `cluster-key/` reads it
 * there, changes it during a rotation, and publishes it as the resource `clusterKey`; and each engine derives its own
 * keys from that resource by the functions below.
 */
export interface ClusterKey {
  /** state/cluster.key */
  readonly current: Buffer;
  /** state/cluster.key.next: the other key during a rotation, and how far we have come. */
  readonly next?: NextKey | undefined;
  /** state/old-keys.json: what is kept of replaced keys, newest first. */
  readonly previous?: readonly RetiredKey[];
  /** state/rotation.json: the latest rotation whose key this node was given. Never goes back. */
  readonly reached?: RotationMark | undefined;
  /** state/core.json: on a core node of a closed cluster, the secrets behind `current` and `next`. */
  readonly secrets?: CoreSecrets | undefined;
}

export interface NextKey {
  readonly rotation: string;
  readonly phase: Phase;
  readonly key: Buffer;
}

/** Of a rotation, in this order; `cluster-key/rotation.ts` says what a node does in each. */
export const PHASES = ['distribute', 'use', 'trust', 'certify', 'drop', 'done'] as const;
export type Phase = (typeof PHASES)[number];

/** The rotations of a cluster are counted, so that one that a recovery brings back is known as past. */
export interface RotationMark {
  readonly id: string;
  /** Greater for each later rotation, over recoveries too; 0 for those of agents that did not count. */
  readonly number: number;
}

/**
 * The keys that a node understands; the first is the one that it sends with. Pure.
 *
 * From `use` on the others understand the new one: they had all acknowledged `distribute`. From `drop` on nobody
 * sends with the old one: they had all acknowledged `use`.
 */
export function keysInUse({ current, next }: ClusterKey): readonly Buffer[] {
  if (next === undefined || next.key.equals(current)) return [current];
  if (next.phase === 'distribute') return [current, next.key];
  return isAtLeast(next.phase, 'drop') ? [next.key] : [next.key, current];
}

/** The one that this node sends with. Pure. */
export function keyInForce(key: ClusterKey): Buffer {
  return keysInUse(key)[0] ?? key.current;
}

/** For Serf. Each node has its own started again: Serf would send the new key to all who hold the old one. Pure. */
export function gossipKeys(key: ClusterKey): readonly Buffer[] {
  return keysInUse(key).map((one) => clusterSubkey(one, 'gossip'));
}

/** Whose CAs etcd here trusts, and which one signs its certificate. Pure. */
export function certificateKeys({ current, next }: ClusterKey): {
  trusted: readonly Buffer[];
  leaf: Buffer;
} {
  if (next === undefined || next.key.equals(current) || !isAtLeast(next.phase, 'trust')) {
    return { trusted: [current], leaf: current };
  }
  if (isAtLeast(next.phase, 'drop')) return { trusted: [next.key], leaf: next.key };
  return {
    trusted: [current, next.key],
    leaf: isAtLeast(next.phase, 'certify') ? next.key : current,
  };
}

/** What the authorities of a key derive from: the key itself, or its core secret if this node has that. Pure. */
export function rootOf({ secrets }: ClusterKey, key: Buffer): Buffer | undefined {
  if (!hasCoreSecret(key)) return key;
  const secret = secrets?.[fingerprint(key)];
  return secret === undefined ? undefined : Buffer.from(secret, 'base64');
}

/** The keys that have a core secret, which only a closed cluster has. Pure. */
export function coreKeysOf({ current, next }: ClusterKey): readonly Buffer[] {
  return [current, ...(next === undefined ? [] : [next.key])].filter(hasCoreSecret);
}

/** Whether this node lacks a secret that etcd requires, and so reaches etcd through the relays of the voters. Pure. */
export function isRelayed(key: ClusterKey): boolean {
  return certificateKeys(key).trusted.some((one) => rootOf(key, one) === undefined);
}

/** For the certificates by which this node reaches etcd: the one that signs, then whoever else is trusted. Pure. */
export function caKeysOf(key: ClusterKey): readonly Buffer[] {
  if (isRelayed(key)) return relayKeysOf(key);
  return signerFirst(key).map((one) => clusterSubkey(rootOf(key, one) ?? one, 'ca'));
}

/** The same between workers and relays: every member has these. Pure. */
export function relayKeysOf(key: ClusterKey): readonly Buffer[] {
  return signerFirst(key).map((one) => clusterSubkey(one, 'ca'));
}

function signerFirst(key: ClusterKey): readonly Buffer[] {
  const { leaf, trusted } = certificateKeys(key);
  return [leaf, ...trusted.filter((one) => !one.equals(leaf))];
}

function isAtLeast(phase: Phase, other: Phase): boolean {
  return PHASES.indexOf(phase) >= PHASES.indexOf(other);
}

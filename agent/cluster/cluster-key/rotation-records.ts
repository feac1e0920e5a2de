import { AgentError } from '../../base/errors.ts';
import { KEYS, PREFIX } from '../../base/records/keys.ts';
import { parseValue } from '../../base/records/records.ts';
import { keyOfSecret } from '../../node/identity/core-secret.ts';
import type { Phase } from '../../node/identity/key-uses.ts';
import { fingerprint } from '../../node/identity/keys.ts';
import { END_TOKENS, endedTokens } from '../admission/token-store.ts';
import type { EtcdClient, Op } from '../etcd/types.ts';
import { type Ack, ackSchema, hasReached, type Rotation, rotationSchema } from './rotation.ts';
import { openSealed, seal } from './seal.ts';

const ROTATION_KEY = KEYS.rotation;
const ACKS = [KEYS.rotationAck(''), KEYS.quietAck('')];
const SEALED = `${PREFIX}rotation-sealed/`;
/** Each write wakes every node. etcd takes 128 operations in a transaction. */
const SEALED_AT_ONCE = 100;

export type RotationEtcd = Pick<EtcdClient, 'range' | 'put' | 'delete' | 'txn'>;

export interface Recipient {
  readonly id: string;
  /** base64 of its WireGuard public key, from its verified card. */
  readonly meshKey: string;
}

interface StoredRotation {
  readonly rotation: Rotation;
  /** For compare-and-swap. */
  readonly revision: string;
}

/**
 * The rotation that is under way or was the last; undefined when there never was one.
 *
 * @param serializable any member's copy will do, also one without a quorum
 */
export async function readRotation(
  etcd: Pick<RotationEtcd, 'range'>,
  { serializable = false } = {},
): Promise<StoredRotation | undefined> {
  const [kv] = (await etcd.range(ROTATION_KEY, { serializable })).kvs;
  const rotation = kv && parseValue(rotationSchema, kv.value);
  return rotation && { rotation, revision: kv.modRevision };
}

interface BegunRotation {
  readonly rotation: Rotation;
  /** Enrolment tokens that ended with it: whoever read one would get the new key. */
  readonly endedTokens: number;
}

interface BeginOptions {
  /** The number of the latest rotation that this node knows of. */
  readonly reached?: number | undefined;
  /** Also in the place of one that has not ended: the data is of a snapshot. */
  readonly instead?: boolean | undefined;
  /** Derive the new key from a core secret, and seal that for these recipients. */
  readonly core?: readonly string[] | undefined;
}

/**
 * Begin: seal the new key for everybody who is registered and not evicted, then write down the rotation. A crash
 * before the last step leaves nothing but sealed copies of a key that nobody uses. That step ends every enrolment token.
 *
 * @param random bytes from the system's generator
 * @throws AgentError `rotation.under-way`
 */
export async function beginRotation(
  etcd: RotationEtcd,
  recipients: readonly Recipient[],
  oldKey: Buffer,
  random: (bytes: number) => Buffer,
  now: Date,
  { reached = 0, instead = false, core }: BeginOptions = {},
): Promise<BegunRotation> {
  const before = await readRotation(etcd);
  if (before !== undefined && before.rotation.phase !== 'done' && !instead)
    throw underWay(before.rotation.phase);
  const secret = random(32);
  const newKey = core === undefined ? secret : keyOfSecret(secret);
  const rotation: Rotation = {
    id: random(8).toString('hex'),
    number: Math.max(reached, before?.rotation.number ?? 0) + 1,
    phase: 'distribute',
    oldFingerprint: fingerprint(oldKey),
    newFingerprint: fingerprint(newKey),
    startedAt: now.toISOString(),
  };
  for (let from = 0; from < recipients.length; from += SEALED_AT_ONCE) {
    const some = recipients.slice(from, from + SEALED_AT_ONCE);
    await etcd.txn({ compare: [], success: some.map((it) => copyFor(it, rotation.id, newKey, random(32))) });
  }
  const keepers = recipients.filter(({ id }) => core?.includes(id));
  if (core !== undefined && keepers.length === 0) throw noKeeper();
  for (const { id, meshKey } of keepers) {
    const key = KEYS.sealedSecret(rotation.newFingerprint, id);
    await etcd.put(key, seal(secret, Buffer.from(meshKey, 'base64'), key, random(32)));
  }
  const { succeeded, responses } = await etcd.txn({
    compare: [{ key: ROTATION_KEY, target: 'mod', value: before?.revision ?? '0' }],
    success: [
      ...END_TOKENS,
      { kind: 'put', key: ROTATION_KEY, value: JSON.stringify(rotation) },
      ...ACKS.map((key): Op => ({ kind: 'delete', key, prefix: true })),
    ],
  });
  if (!succeeded) {
    await removeCopies(etcd, rotation);
    throw underWay('distribute');
  }
  if (before !== undefined) await removeCopies(etcd, before.rotation);
  return { rotation, endedTokens: endedTokens(responses[0]) };
}

async function removeCopies(etcd: RotationEtcd, { id, newFingerprint }: Rotation): Promise<void> {
  await etcd.delete(sealedKey(id, ''), { prefix: true });
  await etcd.delete(KEYS.sealedSecret(newFingerprint, ''), { prefix: true });
}

/** Our copy of the core secret behind a key; undefined when there is none for us. */
export async function takeSealedSecret(
  etcd: Pick<RotationEtcd, 'range'>,
  key: Buffer,
  self: string,
  meshPrivateKey: Uint8Array,
): Promise<Buffer | undefined> {
  const [kv] = (await etcd.range(KEYS.sealedSecret(fingerprint(key), self))).kvs;
  return kv && openSealed(kv.value, meshPrivateKey, kv.key);
}

/** Our copy of the new key; undefined when there is none for us. */
export async function takeSealed(
  etcd: Pick<RotationEtcd, 'range'>,
  rotation: Rotation,
  self: string,
  meshPrivateKey: Uint8Array,
): Promise<Buffer | undefined> {
  const [kv] = (await etcd.range(sealedKey(rotation.id, self))).kvs;
  return kv && openCopy(kv.value, rotation, meshPrivateKey);
}

/** Adds a recipient to a rotation, also to one that is done. */
export async function addRecipient(
  etcd: Pick<RotationEtcd, 'put'>,
  rotation: string,
  recipient: Recipient,
  key: Buffer,
  ephemeral: Buffer,
): Promise<void> {
  const copy = copyFor(recipient, rotation, key, ephemeral);
  await etcd.put(copy.key, copy.value);
}

function copyFor({ id, meshKey }: Recipient, rotation: string, key: Buffer, ephemeral: Buffer) {
  const value = seal(key, Buffer.from(meshKey, 'base64'), rotation, ephemeral);
  return { kind: 'put', key: sealedKey(rotation, id), value } as const;
}

/** The new key in a sealed copy; undefined when it is not ours or not that key. Never throws. Pure. */
export function openCopy(
  sealed: string,
  { id, newFingerprint }: Pick<Rotation, 'id' | 'newFingerprint'>,
  meshPrivateKey: Uint8Array,
): Buffer | undefined {
  const key = openSealed(sealed, meshPrivateKey, id);
  return key?.length === 32 && fingerprint(key) === newFingerprint ? key : undefined;
}

/** A node's copy of the new key, still sealed; any member's copy of the record will do. */
export async function readSealed(
  etcd: Pick<RotationEtcd, 'range'>,
  rotation: string,
  node: string,
): Promise<string | undefined> {
  return (await etcd.range(sealedKey(rotation, node), { serializable: true })).kvs[0]?.value;
}

/** The nodes that have a copy. Whoever was registered later holds an old key and no right to the new one. */
export async function readRecipients(
  etcd: Pick<RotationEtcd, 'range'>,
  rotation: string,
): Promise<ReadonlySet<string>> {
  const prefix = sealedKey(rotation, '');
  const { kvs } = await etcd.range(prefix, { prefix: true, keysOnly: true });
  return new Set(kvs.map(({ key }) => key.slice(prefix.length)));
}

/** How far each node has come in a rotation, wherever it has said so. */
export async function readAcks(
  etcd: Pick<RotationEtcd, 'range'>,
  rotation: string,
): Promise<ReadonlyMap<string, Ack>> {
  const acks = new Map<string, Ack>();
  for (const prefix of ACKS) {
    for (const { key, value } of (await etcd.range(prefix, { prefix: true })).kvs) {
      const [id, ack] = [key.slice(prefix.length), parseValue(ackSchema, value)];
      if (ack?.rotation === rotation && !hasReached(acks.get(id), rotation, ack.phase)) acks.set(id, ack);
    }
  }
  return acks;
}

export async function readAck(etcd: Pick<RotationEtcd, 'range'>, ackKey: string): Promise<Ack | undefined> {
  const [kv] = (await etcd.range(ackKey)).kvs;
  return kv && parseValue(ackSchema, kv.value);
}

export async function acknowledge(
  etcd: Pick<RotationEtcd, 'put'>,
  ackKey: string,
  rotation: string,
  phase: Phase,
): Promise<void> {
  await etcd.put(ackKey, JSON.stringify({ rotation, phase }));
}

/** @returns false when another driver was first */
export async function moveRotation(
  etcd: Pick<RotationEtcd, 'txn'>,
  { rotation, revision }: StoredRotation,
  to: { readonly phase: Phase } | { readonly turn: string },
): Promise<boolean> {
  const { turn: _over, ...rest } = rotation;
  const { succeeded } = await etcd.txn({
    compare: [{ key: ROTATION_KEY, target: 'mod', value: revision }],
    success: [{ kind: 'put', key: ROTATION_KEY, value: JSON.stringify({ ...rest, ...to }) }],
  });
  return succeeded;
}

function sealedKey(rotation: string, node: string): string {
  return `${SEALED}${rotation}/${node}`;
}

function noKeeper(): AgentError {
  return new AgentError({
    code: 'rotation.no-voter',
    exit: 'notDone',
    message: 'cannot replace the cluster key: no voter is registered',
    fix: 'retry when node-agent status shows a quorum',
  });
}

function underWay(phase: Phase): AgentError {
  return new AgentError({
    code: 'rotation.under-way',
    exit: 'notDone',
    message: `a key rotation is already in progress (phase ${phase})`,
    fix: 'wait for it to finish; see node-agent status',
  });
}

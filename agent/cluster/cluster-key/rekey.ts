import * as z from 'zod';
import { AgentError } from '../../base/errors.ts';
import { KEYS } from '../../base/records/keys.ts';
import { type ClusterKey, type NextKey, PHASES, type Phase } from '../../node/identity/key-uses.ts';
import { fingerprint } from '../../node/identity/keys.ts';
import { majorityOf } from './last-voters.ts';
import { rotationSchema } from './rotation.ts';
import { openCopy, type RotationEtcd, readRotation, readSealed } from './rotation-records.ts';

/** How a node that was off during a key change gets the new key from those that were not. */

interface RekeyServerDeps {
  readonly etcd: Pick<RotationEtcd, 'range'>;
  /** Fingerprints of the keys that count now. */
  readonly fingerprints: () => readonly string[];
}

interface RekeyAnswer {
  readonly rotation: string;
  readonly number: number;
  readonly phase: Phase;
  readonly oldFingerprint: string;
  readonly newFingerprint: string;
  /** See `seal.ts`: only the node itself can open it. */
  readonly sealed: string;
}

const answerSchema = rotationSchema.pick({ number: true, phase: true, newFingerprint: true }).extend({
  rotation: rotationSchema.shape.id,
  /** Older agents do not say it. */
  oldFingerprint: rotationSchema.shape.oldFingerprint.optional(),
  sealed: z.string().max(1024),
});

/**
 * What a member answers. The channel has made sure that the other one holds a replaced key and the private key
 * of its id; here counts that a copy was sealed for it when the change began, which is done for registered nodes
 * that are not evicted. This member's own view of etcd will do, even without a quorum: it holds the new key, so
 * it has seen the change, and what was evicted before.
 *
 * @throws AgentError `rekey.*`, sent to the other side; EtcdError
 */
export async function answerRekey(
  { etcd, fingerprints }: RekeyServerDeps,
  node: string,
  replacedKey: string | undefined,
): Promise<RekeyAnswer> {
  if (replacedKey === undefined) throw refuse('rekey.no-key', 'it names no replaced key');
  const stored = await readRotation(etcd, { serializable: true });
  if (stored === undefined) throw refuse('rekey.none', 'the cluster key was never rotated');
  const { id, number, phase, oldFingerprint, newFingerprint } = stored.rotation;
  if (newFingerprint === replacedKey) throw refuse('rekey.same', 'that is the current cluster key');
  if (!fingerprints().includes(newFingerprint)) {
    throw refuse('rekey.behind', 'this node does not have the newest key yet');
  }
  const evicted = (await etcd.range(KEYS.evicted(node), { serializable: true })).kvs.length > 0;
  if (evicted) throw refuse('rekey.evicted', `evicted: node ${node} was removed from the cluster`);
  const sealed = await readSealed(etcd, id, node);
  if (sealed === undefined) {
    throw refuse('rekey.unknown', `node ${node} was not registered when the key was rotated`);
  }
  return { rotation: id, number, phase, oldFingerprint, newFingerprint, sealed };
}

function refuse(code: string, message: string): AgentError {
  return new AgentError({ code, exit: 'refused', message });
}

/** The new key as one member gave it. */
export interface Given {
  readonly rotation: string;
  readonly number: number;
  readonly phase: Phase;
  readonly key: Buffer;
  /** Of the key that it replaces. */
  readonly oldFingerprint?: string | undefined;
}

/** Read an answer; undefined when there is no key for us in it. Never throws. Pure. */
export function readGiven(answer: unknown, meshPrivateKey: Uint8Array): Given | undefined {
  const { data } = answerSchema.safeParse(answer);
  if (data === undefined) return undefined;
  const { rotation, number, phase, oldFingerprint, newFingerprint, sealed } = data;
  const key = openCopy(sealed, { id: rotation, newFingerprint }, meshPrivateKey);
  return key && { rotation, number, phase, key, oldFingerprint };
}

/** The key that the others have replaced, unless this node has dropped it too. Pure. */
export function keyToAskWith({ current, next }: ClusterKey): Buffer {
  return next?.phase === 'drop' ? next.key : current;
}

/**
 * Where a node that cannot reach etcd goes on, after what it was given. Pure.
 *
 * @returns in the phase `drop`, a key to adopt; undefined when the node only lacks a quorum, or must wait
 */
export function catchUp({ current, next }: ClusterKey, given: Given): NextKey | undefined {
  const { rotation, phase, key, oldFingerprint } = given;
  if (key.equals(current)) return undefined;
  // With a new key gossip sees the node, and the rotation waits for it: so not before etcd would accept its certificate.
  const accepted = PHASES.indexOf(oldFingerprint === fingerprint(current) ? 'certify' : 'drop');
  // Those that are two phases ahead went on without it. One phase is the usual wait for a turn.
  const least = next?.key.equals(key) ? PHASES.indexOf(next.phase) + 2 : accepted;
  if (PHASES.indexOf(phase) >= least) return { rotation, key, phase: phase === 'done' ? 'drop' : phase };
  const isReplacedAgain = next !== undefined && oldFingerprint === fingerprint(next.key);
  return isReplacedAgain ? { ...next, phase: 'drop' } : undefined;
}

/**
 * The accepted key: one that a majority of the voters gave, as of when this node last saw a quorum. Nodes learned of
 * since may be inventions of a machine that was evicted meanwhile: it holds our old key, too. The phase is one that
 * a majority has reached. Pure.
 *
 * @param given by node id
 * @param vouched one that an operator told us to follow: it is believed alone
 */
export function believed(
  given: ReadonlyMap<string, Given>,
  voters: readonly string[],
  vouched?: string,
): Given | undefined {
  const ordered = vouched === undefined ? undefined : given.get(vouched);
  if (ordered !== undefined) return ordered;
  const voices = [...given].filter(([id]) => voters.includes(id)).map(([, one]) => one);
  return voices
    .filter(({ key }) => voices.filter((other) => other.key.equals(key)).length >= majorityOf(voters))
    .sort((a, b) => PHASES.indexOf(b.phase) - PHASES.indexOf(a.phase))[majorityOf(voters) - 1];
}

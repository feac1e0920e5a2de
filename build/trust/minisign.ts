/**
 * Ed25519 signatures in the files of minisign(1), so that `minisign -V` checks what we sign and we check what it
 * signs. Nodes verify too, so that half is the agent's. Pure.
 *
 * Source: https://jedisct1.github.io/minisign/ ("Signature format", "Public key format", "Secret key format"), and
 * the keys that `minisign -G -W` 0.11 writes, whose checksum is zero.
 */
import { createHash, createPrivateKey, createPublicKey, sign as edSign } from 'node:crypto';
import {
  base64,
  blake2b,
  keyName,
  PREHASHED,
  PURE,
  type PublicKey,
  payload,
  SPKI,
} from '../../agent/node/release/minisign.ts';

export {
  checkSignature,
  keyName,
  type PublicKey,
  parsePublicKey,
  publicKeyText,
} from '../../agent/node/release/minisign.ts';

/** A key that signs. `seed` is the secret. */
export interface SignKey {
  /** 8 bytes that name the pair; by chance or by hash, they prove nothing. */
  readonly id: Buffer;
  readonly seed: Buffer;
}

const CHECKSUM = 'B2';
/** RFC 8410: what stands before 32 raw bytes in PKCS #8. */
const PKCS8 = Buffer.from('302e020100300506032b657004220420', 'hex');
/** Salt, limits of scrypt: all zero for a key without a passphrase. */
const NO_PASSPHRASE = Buffer.alloc(2 + 32 + 8 + 8);
const SECRET_LENGTH = 2 + 2 + 2 + 32 + 8 + 8 + 8 + 64 + 32;

/** The pair of a secret of 32 bytes: its id follows from the public half. */
export function signKeyOf(seed: Buffer): SignKey {
  return { seed, id: createHash('blake2b512').update(rawPublic(seed)).digest().subarray(0, 8) };
}

export function publicKeyOf({ id, seed }: SignKey): PublicKey {
  return { id, key: rawPublic(seed) };
}

/** The file of a key without a passphrase. */
export function signKeyText(key: SignKey): string {
  const body = Buffer.concat([
    Buffer.from(PURE),
    NO_PASSPHRASE.subarray(0, 2),
    Buffer.from(CHECKSUM),
    NO_PASSPHRASE.subarray(2),
    key.id,
    key.seed,
    rawPublic(key.seed),
    Buffer.alloc(32),
  ]);
  return `untrusted comment: clusteros secret key, NOT protected by a passphrase: keep this file safe\n${body.toString('base64')}\n`;
}

/** @returns why not, as a string that does not repeat the key */
export function parseSignKey(text: string): SignKey | string {
  const [line = ''] = payload(text);
  const body = base64(line);
  if (body?.length === 42) return 'it is a public key; the secret one is needed';
  if (body === undefined || body.length !== SECRET_LENGTH) return 'it is not a minisign secret key';
  if (body.subarray(0, 2).toString('latin1') !== PURE) return 'its algorithm is not Ed25519';
  if (!body.subarray(2, 4).equals(NO_PASSPHRASE.subarray(0, 2)))
    return 'it is protected by a passphrase, which a build cannot enter';
  const seed = body.subarray(62, 94);
  if (!rawPublic(seed).equals(body.subarray(94, 126))) return 'its public and secret halves do not match';
  return { id: body.subarray(54, 62), seed };
}

/**
 * @param trusted one line that is signed too
 * @returns the text of the `.minisig` file; the same for the same message, key and line
 */
export function signatureText(message: Buffer, key: SignKey, trusted: string): string {
  if (/[\r\n]/.test(trusted)) throw new Error('a trusted comment is one line');
  const secret = privateObject(key.seed);
  const signature = edSign(null, blake2b(message), secret);
  const global = edSign(null, Buffer.concat([signature, Buffer.from(trusted)]), secret);
  const body = Buffer.concat([Buffer.from(PREHASHED), key.id, signature]);
  return [
    `untrusted comment: signature of clusteros-build, key ${keyName(key.id)}`,
    body.toString('base64'),
    `trusted comment: ${trusted}`,
    global.toString('base64'),
    '',
  ].join('\n');
}

function privateObject(seed: Buffer) {
  return createPrivateKey({ key: Buffer.concat([PKCS8, seed]), format: 'der', type: 'pkcs8' });
}

function rawPublic(seed: Buffer): Buffer {
  const der = createPublicKey(privateObject(seed)).export({ format: 'der', type: 'spki' });
  return Buffer.from(der.subarray(SPKI.length));
}

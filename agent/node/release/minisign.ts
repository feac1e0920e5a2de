/**
 * Public keys and signatures in the files of minisign(1): the half that verifies. Pure.
 *
 * Source: https://jedisct1.github.io/minisign/ ("Signature format", "Public key format").
 */
import { createHash, createPublicKey, verify as edVerify } from 'node:crypto';

export interface PublicKey {
  readonly id: Buffer;
  /** 32 bytes. */
  readonly key: Buffer;
}

/** Over the message itself, or over its BLAKE2b-512: the second is what we write, the first is read too. */
export const PURE = 'Ed';
export const PREHASHED = 'ED';
/** RFC 8410: what stands before 32 raw bytes in SubjectPublicKeyInfo. */
export const SPKI = Buffer.from('302a300506032b6570032100', 'hex');

/** The id as minisign prints it. */
export function keyName(id: Buffer): string {
  return id.readBigUInt64LE().toString(16).toUpperCase();
}

/** The key alone, as `minisign -P` takes it. */
export function keyLine({ id, key }: PublicKey): string {
  return Buffer.concat([Buffer.from(PURE), id, key]).toString('base64');
}

export function publicKeyText(key: PublicKey): string {
  return `untrusted comment: minisign public key ${keyName(key.id)}\n${keyLine(key)}\n`;
}

/** A public key file, or its one line of base64. @returns why not, as a string */
export function parsePublicKey(text: string): PublicKey | string {
  const [line = ''] = payload(text);
  const body = base64(line);
  if (body === undefined || body.length !== 42) return 'it is not a minisign public key (42 bytes in base64)';
  if (body.subarray(0, 2).toString('latin1') !== PURE) return 'its algorithm is not Ed25519';
  return { id: body.subarray(2, 10), key: body.subarray(10) };
}

type SignatureCheck =
  | { readonly ok: true; readonly trusted: string }
  | { readonly ok: false; readonly reason: string };

/** Whether a `.minisig` text is the key's signature of the message. */
export function checkSignature(message: Buffer, text: string, key: PublicKey): SignatureCheck {
  const lines = text.split(/\r?\n/);
  const body = base64(lines[1] ?? '');
  const trusted = /^trusted comment: (.*)$/.exec(lines[2] ?? '')?.[1];
  const global = base64(lines[3] ?? '');
  if (body?.length !== 74 || trusted === undefined || global?.length !== 64) {
    return { ok: false, reason: 'the signature file is damaged' };
  }
  const id = body.subarray(2, 10);
  if (!id.equals(key.id)) {
    return { ok: false, reason: `it was made with the key ${keyName(id)}, not with ${keyName(key.id)}` };
  }
  const algorithm = body.subarray(0, 2).toString('latin1');
  const signature = body.subarray(10);
  const signed = algorithm === PREHASHED ? blake2b(message) : algorithm === PURE ? message : undefined;
  if (signed === undefined) return { ok: false, reason: 'its algorithm is not Ed25519' };
  const open = createPublicKey({ key: Buffer.concat([SPKI, key.key]), format: 'der', type: 'spki' });
  if (!edVerify(null, signed, open, signature)) {
    return {
      ok: false,
      reason: 'the signature does not match: the file was changed, or another key made it',
    };
  }
  if (!edVerify(null, Buffer.concat([signature, Buffer.from(trusted)]), open, global)) {
    return { ok: false, reason: 'its trusted comment was changed' };
  }
  return { ok: true, trusted };
}

/** A number in a trusted comment, as minisign and we write it: `timestamp:1767225600`. */
export function signedNumber(trusted: string, field: 'timestamp' | 'serial'): number | undefined {
  const [, digits] = new RegExp(`(?:^|\\t)${field}:(\\d{1,12})(?:\\t|$)`).exec(trusted) ?? [];
  return digits === undefined ? undefined : Number(digits);
}

/** The lines that are not comments. */
export function payload(text: string): string[] {
  return text.split(/\r?\n/).filter((line) => line !== '' && !line.startsWith('untrusted comment:'));
}

/** Strict: what Buffer would pass over is damage. */
export function base64(line: string): Buffer | undefined {
  const bytes = Buffer.from(line, 'base64');
  return bytes.length > 0 && bytes.toString('base64') === line ? bytes : undefined;
}

export function blake2b(message: Buffer): Buffer {
  return createHash('blake2b512').update(message).digest();
}

import { scrypt } from 'node:crypto';

/**
 * What a node shows of an invalid cluster key text: enough for others to refuse it like any foreign key, and for
 * nothing else.
 */
export interface RefusedKey {
  /** The variable that holds the text. */
  readonly variable: string;
  /** Why it is no cluster key; repeats no part of it. */
  readonly reason: string;
  /** Eight hexadecimal digits, the same for the same text everywhere. */
  readonly fingerprint: string;
  /** 32 bytes that stand where others have a key derived from the cluster's. */
  readonly proof: Buffer;
}

/** Never changes, like the labels of keys.ts: other parameters get another version. */
const LABEL = 'clusteros/refused-key/v1';
const FINGERPRINT_BYTES = 4;
const PROOF_BYTES = 32;
/** 32 MiB and a quarter of a second, once in a run: OWASP's least for passwords. Twice the memory is the limit. */
const COST = { N: 2 ** 15, r: 8, p: 3, maxmem: 64 * 2 ** 20 };

/**
 * Stretch a string that is not a cluster key (scrypt, RFC 7914).
 *
 * The fingerprint is heard by the whole LAN, and the text may be a password that is good elsewhere: the cost is for
 * whoever guesses. The result is no cluster key and never becomes one: it is used where members use what HKDF makes of
 * theirs, so no cluster key fits it, not even one that somebody makes from the same text.
 */
export async function refusedKeyOf(variable: string, text: string, reason: string): Promise<RefusedKey> {
  const bytes = await new Promise<Buffer>((resolve, reject) => {
    scrypt(text, LABEL, FINGERPRINT_BYTES + PROOF_BYTES, COST, (error, derived) =>
      error ? reject(error) : resolve(derived),
    );
  });
  return {
    variable,
    reason,
    fingerprint: bytes.subarray(0, FINGERPRINT_BYTES).toString('hex'),
    proof: bytes.subarray(FINGERPRINT_BYTES),
  };
}

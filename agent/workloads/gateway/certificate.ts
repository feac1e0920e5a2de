import { createPrivateKey, X509Certificate } from 'node:crypto';
import type { Authority } from '../../cluster/consensus/certificates/certificate.ts';
import { isFor, mint, type Subject } from '../../cluster/consensus/certificates/leaf.ts';

const DAY_MS = 86_400_000;
/** Apple's systems accept 825 days at most, and other browsers may follow with less. */
const VALID_DAYS = 397;
const RENEWED_DAYS = 100;

/**
 * The certificate of this node with its key, PEM: the given one while it serves, else a new one.
 *
 * @param found what the node had before; of any content
 * @param now by the clock of this node: after a correction of years there is a new one
 */
export function currentCertificate(
  found: string | undefined,
  authority: Authority,
  subject: Subject,
  now: Date,
): string {
  if (found !== undefined && isFresh(found, now)) {
    if (isFor({ certificate: found, key: found }, authority, subject)) return found;
  }
  // Clocks of clients may be a little behind.
  const from = new Date(now.getTime() - DAY_MS);
  const valid = { from, to: new Date(from.getTime() + VALID_DAYS * DAY_MS) };
  const { certificate, key } = mint(authority, subject, valid);
  return certificate + key;
}

export function isFresh(pem: string, now: Date): boolean {
  try {
    const { validFromDate, validToDate } = new X509Certificate(pem);
    return validFromDate <= now && validToDate.getTime() - now.getTime() > RENEWED_DAYS * DAY_MS;
  } catch {
    return false;
  }
}

/** Why a file of an operator cannot be used as certificate and key, or until when it is valid. Pure. */
export function judgeOwn(pem: string): { readonly until: Date } | { readonly reason: string } {
  let certificate: X509Certificate;
  try {
    certificate = new X509Certificate(pem);
  } catch {
    return { reason: 'it contains no PEM certificate' };
  }
  try {
    if (!certificate.checkPrivateKey(createPrivateKey(pem))) {
      return { reason: 'the private key does not match the first certificate' };
    }
  } catch {
    return { reason: 'it contains no unencrypted PEM private key' };
  }
  return { until: certificate.validToDate };
}

/** Words for a peer whose messages cannot be read: another version is the likely cause, and no attack. Pure. */
import { FULL_VERSION } from '../../base/version.ts';

const CODES: readonly string[] = ['newer', 'version', 'malformed'];
const AGENT = /"agent":"([\w.+:~-]{1,64})"/;
const CARD = /"card":\{[^{}]*?"body":"([A-Za-z0-9+/=]+)"/;

/** What the log, the events and `status` say of a refused peer. */
export function refusalWords({ code, reason }: { readonly code: string; readonly reason: string }): string {
  return `${CODES.includes(code) ? 'is not understood' : 'failed authentication'}: ${reason}`;
}

/**
 * The reason with both versions, in words that hold on both sides: the peer is sent them too.
 *
 * @param unread a card, or a message with one; searched as text, since its format is unknown
 */
export function withVersions(reason: string, unread: Buffer): string {
  const text = unread.toString('latin1');
  const card = Buffer.from(CARD.exec(text)?.[1] ?? '', 'base64').toString('latin1');
  const theirs = AGENT.exec(card || text)?.[1] ?? 'unknown';
  return `${reason} (written by agent ${theirs}, read by agent ${FULL_VERSION})`;
}

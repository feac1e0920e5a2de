import type { Contact } from '../engine/resources.ts';

/** The table of contacts by `address port`. A plain map: the pure functions below return new ones. */
export type Contacts = ReadonlyMap<string, Contact>;

export const NO_CONTACTS: Contacts = new Map();

/** A node that is in no cluster sends a beacon at least every 30 s: four may be lost. */
export const BEACON_AGE_MS = 120_000;
/** A name that cannot be resolved for a while still leads where it led. */
const RESOLVED_AGE_MS = 600_000;
const MOST = 1_024;
/** A node with several links is heard by several addresses; a replayed beacon must not fill the table. */
const MOST_OF_ONE_ID = 8;

/** How stale `heardMs` may be for others, so that each beacon is not news for all. */
const NEWS_MS = 15_000;
const REPEATED_MS = 5_000;

/** Take note of a contact; a heard id and link outlast a contact that is only said to be there. Pure. */
export function noteContact(table: Contacts, contact: Contact): Contacts {
  const key = keyOf(contact);
  const before = table.get(key);
  const next = new Map(table);
  next.delete(key);
  const merged: Contact =
    before?.via === 'beacon' && contact.via !== 'beacon'
      ? { ...before, heardMs: Math.max(before.heardMs, contact.heardMs) }
      : contact;
  next.set(key, merged);
  if (before === undefined) {
    const same = contact.id === undefined ? [] : [...next].filter(([, one]) => one.id === contact.id);
    if (same.length > MOST_OF_ONE_ID) dropOldest(next, same);
    else if (next.size > MOST) dropOldest(next, [...next]);
  }
  return next;
}

/** The address of each living member of gossip, by id. It says more than their beacons, which are rare. */
export type Living = ReadonlyMap<string, string>;

const NOBODY: Living = new Map();

/** Whether a beacon says what was noted a moment ago: most come twice, by mDNS and by broadcast. Pure. */
export function isRepeated(table: Contacts, contact: Contact): boolean {
  const before = table.get(keyOf(contact));
  return before !== undefined && isSame(before, contact) && contact.heardMs - before.heardMs < REPEATED_MS;
}

/** Whether others must learn of a contact now. Pure. */
export function isNews(shown: Contacts, contact: Contact, living: Living): boolean {
  if (living.has(contact.id ?? '')) return false;
  const before = shown.get(keyOf(contact));
  return before === undefined || (contact.via === 'beacon' && contact.heardMs - before.heardMs >= NEWS_MS);
}

/** Forget what has not been heard or resolved for long. The same map when nothing is that old. Pure. */
export function ageContacts(table: Contacts, nowMs: number, living = NOBODY): Contacts {
  const kept = [...table].filter(
    ([, { via, heardMs, id = '', address }]) => nowMs - heardMs < ageOf(via) || living.get(id) === address,
  );
  return kept.length === table.size ? table : new Map(kept);
}

/** Pure. */
export function tableOf(contacts: readonly Contact[]): Contacts {
  return new Map(contacts.map((contact) => [keyOf(contact), contact]));
}

/**
 * What others get to see: sorted, and with times that move only in steps, so that a beacon heard again is no
 * change. Pure.
 */
export function publish(table: Contacts, before: readonly Contact[], living = NOBODY): readonly Contact[] {
  const old = tableOf(before);
  return [...table.keys()].sort().map((key) => {
    const contact = table.get(key) as Contact;
    const shown = old.get(key);
    const same =
      shown !== undefined &&
      isSame(shown, contact) &&
      (contact.heardMs - shown.heardMs < NEWS_MS || living.has(contact.id ?? ''));
    return same ? shown : contact;
  });
}

function isSame(a: Contact, b: Contact): boolean {
  return a.id === b.id && a.via === b.via && a.link === b.link;
}

function keyOf({ address, peerPort }: Contact): string {
  return `${address} ${peerPort}`;
}

function ageOf(via: Contact['via']): number {
  return via === 'join' || via === 'dns' ? RESOLVED_AGE_MS : BEACON_AGE_MS;
}

function dropOldest(table: Map<string, Contact>, among: readonly (readonly [string, Contact])[]): void {
  const [oldest] = [...among].sort(([, a], [, b]) => a.heardMs - b.heardMs);
  if (oldest !== undefined) table.delete(oldest[0]);
}

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Contact } from '../engine/resources.ts';
import { planGenesis } from './genesis.ts';
import { createObserver } from './observation.ts';
import { observationOf } from './testing/observation.ts';

const SETTINGS = { consensus: { bootstrap: false }, discovery: { join: [] } } as never;
const heard: Contact = { address: '10.0.0.2', peerPort: 7947, via: 'beacon', id: 'other', heardMs: 0 };

/** What a node without an expected size decides at the last of these moments. */
function decide(momentsMs: readonly number[], contact?: Contact) {
  const observer = createObserver(0);
  const looks = momentsMs.map((nowMs) => {
    const contacts = contact === undefined ? [] : [{ ...contact, heardMs: nowMs }];
    return observer.look({ self: 'me', nowMs, settings: SETTINGS, cards: [], contacts, evicted: [] });
  });
  const last = looks.at(-1);
  return last && planGenesis({}, last, '', 0).kind;
}

const everyHalfSecond = (untilMs: number) => Array.from({ length: untilMs / 500 }, (_, at) => (at + 1) * 500);

test('a node that has seen no other for twelve seconds begins alone', () => {
  assert.equal(decide(everyHalfSecond(11_500)), 'wait');
  assert.equal(decide(everyHalfSecond(12_500)), 'found');
});

test('time in which a machine was too busy to look does not count', () => {
  assert.equal(decide([500, 1_000, 20_000, 40_000]), 'wait');
});

test('a node that hears a beacon gives its sender a minute to authenticate before it begins', () => {
  assert.equal(decide(everyHalfSecond(30_000), heard), 'wait');
  assert.equal(decide(everyHalfSecond(61_000), heard), 'found');
  assert.equal(decide(everyHalfSecond(30_000), { ...heard, id: 'me' }), 'found', 'our own voice');
});

test('machines begin no cluster while one in their join list may still be starting', () => {
  const met = { expect: undefined, joins: true, present: ['other'], newestContactMs: 0 };
  const decided = (nowMs: number, unmetJoin: boolean) =>
    planGenesis({}, observationOf('me', { ...met, nowMs, unmetJoin }), '', 0);
  assert.equal(decided(20_000, false).kind, 'found');
  assert.deepEqual(decided(20_000, true), { kind: 'wait', for: 'join' });
  assert.equal(decided(61_000, true).kind, 'found');
});

test('a machine in its own join list does not wait for itself', () => {
  const contacts: Contact[] = [{ address: '10.0.0.1', peerPort: 7947, via: 'join', heardMs: 0 }];
  const look = (addresses: readonly string[]) =>
    createObserver(0).look({
      ...{ self: 'me', nowMs: 1, settings: SETTINGS, cards: [], contacts, addresses, evicted: [] },
    });
  assert.equal(look(['10.0.0.1']).unmetJoin, false);
  assert.equal(look(['10.0.0.2']).unmetJoin, true);
});

test('a name in the join list that leads nowhere yet is a machine that may still be starting', () => {
  const settings = { ...(SETTINGS as object), discovery: { join: ['first', '10.0.0.2'] } } as never;
  const contacts: Contact[] = [{ address: '10.0.0.2', peerPort: 7947, via: 'join', heardMs: 0 }];
  const look = (found: readonly Contact[]) =>
    createObserver(0).look({
      ...{ self: 'me', nowMs: 0, settings, cards: [], evicted: [] },
      ...{ contacts: found, addresses: ['10.0.0.2', '10.0.0.1'] },
    });
  assert.equal(look(contacts).unmetJoin, true);
  const [known] = contacts;
  assert.ok(known);
  assert.equal(look([...contacts, { ...known, address: '10.0.0.1' }]).unmetJoin, false);
});

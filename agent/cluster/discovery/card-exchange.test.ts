import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { SignedCard } from '../../base/records/signed-card.ts';
import { answerCards, askForCards } from './card-exchange.ts';
import type { Called, ChannelSelf, Peer } from './channel/types.ts';
import type { CardTable } from './known-cards.ts';
import { cardOf, identityOf, keyOf, RANGE, signedOf, tableOf } from './testing/peers.ts';

const selfOf = (byte: number): ChannelSelf => ({
  identity: identityOf(byte),
  card: signedOf(byte),
  keys: [keyOf(1)],
  tokens: [],
  evicted: new Set(),
  range: RANGE,
});
const peerOf = (byte: number) => ({ id: identityOf(byte).id, card: cardOf(identityOf(byte)) }) as Peer;

/** Node 1 asks node 2, which knows these cards. */
async function ask(ours: CardTable, theirs: CardTable, needsNoOthers = false) {
  const taken: SignedCard[] = [];
  let calls = 0;
  const asked = await askForCards(
    async (body) => {
      calls += 1;
      return { answer: answerCards(theirs, selfOf(2), peerOf(1), body), peer: peerOf(2) };
    },
    () => ({ table: ours, self: selfOf(1), needsNoOthers }),
    (card) => taken.push(card as SignedCard),
  );
  return { asked, calls, taken };
}

test('a node gets all cards of another one, over several pages', async () => {
  const many = Array.from({ length: 120 }, (_, index) => index + 3);
  const { asked, calls, taken } = await ask(tableOf(2), tableOf(1, ...many));
  assert.deepEqual(asked, { result: 'answered', complete: true, disputed: false });
  assert.ok(calls > 1, `${calls}`);
  assert.equal(new Set(taken.map(({ body }) => body)).size, many.length);
});

test('nodes that know the same cards send none', async () => {
  const { asked, taken } = await ask(tableOf(2, 3), tableOf(1, 3));
  assert.equal(asked.complete, true);
  assert.deepEqual(taken, []);
});

test('a node that has the registry gets no cards of third nodes', async () => {
  const { asked, taken } = await ask(tableOf(2), tableOf(1, 3, 4), true);
  assert.deepEqual([asked.result, taken], ['answered', []]);
});

test('a call to ourselves, a disputed identity and silence are distinguished', async () => {
  const results = new Map<string, Called>([
    ['self', { refused: { code: 'self', reason: '' } }],
    ['disputed', { refused: { code: 'duplicate', reason: '' } }],
    ['silent', { failed: 'connection refused' }],
  ]);
  const known = () => ({ table: tableOf(), self: selfOf(1) });
  const told = new Map<string, object>();
  for (const [name, called] of results)
    told.set(
      name,
      await askForCards(
        async () => called,
        known,
        () => assert.fail(),
      ),
    );
  assert.deepEqual(told.get('self'), { result: 'self', complete: false, disputed: false });
  assert.partialDeepStrictEqual(told.get('disputed'), { result: 'failed', disputed: true });
  assert.partialDeepStrictEqual(told.get('silent'), { result: 'failed', failed: 'connection refused' });
});

test('an answer that is no page, or repeats one, ends the exchange', async () => {
  for (const answer of [undefined, { cards: 1 }, { cards: [], next: 'a' }]) {
    let calls = 0;
    const call = async () => {
      calls += 1;
      return { answer, peer: peerOf(2) };
    };
    const asked = await askForCards(
      call,
      () => ({ table: tableOf(), self: selfOf(1) }),
      () => assert.fail(),
    );
    assert.equal(asked.complete, false);
    assert.ok(calls <= 2);
  }
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Genesis } from '../../base/records/card.ts';
import type { Durable, FoundingPromise } from './durable.ts';
import { uuidOf } from './genesis-record.ts';
import { observationOf } from './testing/observation.ts';
import { withAdopted, withConfirmation, withFounded, withPromise } from './votes.ts';

const genesisOf = (founder: string, round: number, expect: number | undefined = 3): Genesis => ({
  ...{ uuid: uuidOf(round, `${founder.repeat(8)}-0000-4000-8000-000000000000`), founder, signature: '' },
  ...(expect === undefined ? {} : { expect }),
});
const promiseOf = ({ uuid, founder }: Genesis, round: number): FoundingPromise => ({
  ...{ round, founder, uuid, expect: 3 },
});
const [OURS, THEIRS, LATER] = [genesisOf('a', 1), genesisOf('b', 1), genesisOf('b', 2)];
const observation = observationOf('a');

test('a node proposes only what is later than its promise and its vote', () => {
  const ours = promiseOf(OURS, 1);
  assert.deepEqual(withPromise({}, ours)?.promise, ours);
  assert.deepEqual(withPromise({ promise: ours, genesis: OURS }, ours)?.promise, ours, 'once more');
  assert.equal(withPromise({ promise: promiseOf(THEIRS, 1) }, ours), undefined);
  assert.equal(withPromise({ genesis: THEIRS }, ours), undefined);
  assert.equal(withPromise({ confirmed: true }, ours), undefined);
});

test('a founder that promised another one while it asked does not found', () => {
  assert.equal(withFounded({ promise: promiseOf(OURS, 1) }, OURS, true)?.genesis, OURS);
  assert.equal(withFounded({ promise: promiseOf(LATER, 2) }, OURS, true), undefined);
  assert.equal(withFounded({ genesis: THEIRS }, genesisOf('a', 0, undefined), false), undefined);
});

test('a founder keeps the data of its own earlier genesis, and no other', () => {
  const next = genesisOf('a', 2);
  const durable = { promise: promiseOf(next, 2), clusterId: '1' };
  assert.equal(withFounded({ ...durable, genesis: OURS }, next, true)?.clusterId, '1');
  const after = withFounded({ ...durable, genesis: THEIRS }, next, true);
  assert.deepEqual([after?.clusterId, after?.staleData], [undefined, true]);
});

test('a node that promised a later round while it asked does not vote for an earlier one', () => {
  const vote = { genesis: THEIRS, before: undefined, held: false, settled: false };
  const promised: Durable = { promise: promiseOf(LATER, 2) };
  assert.equal(withAdopted({}, vote, observation)?.genesis, THEIRS);
  assert.equal(withAdopted(promised, vote, observation), undefined);
  assert.equal(withAdopted(promised, { ...vote, settled: true }, observation)?.genesis, THEIRS);
});

test('a vote is a promise, and the data of the cluster before becomes stale', () => {
  const vote = { genesis: LATER, before: OURS, held: false, settled: false };
  const after = withAdopted({ genesis: OURS, promise: promiseOf(OURS, 1) }, vote, observation);
  assert.deepEqual([after?.promise, after?.staleData], [promiseOf(LATER, 2), true]);
  assert.equal(withAdopted({ genesis: THEIRS }, vote, observation), undefined, 'it has changed meanwhile');
});

test('a founder that returns to its cluster never begins it again', () => {
  const back = { genesis: OURS, before: undefined, held: false, settled: true };
  assert.equal(withAdopted({}, back, observation)?.started, true);
});

test('a majority of the expected machines confirms a genesis, this node included', () => {
  const carriedBy = (...carriers: string[]) => observationOf('a', { geneses: [{ genesis: OURS, carriers }] });
  assert.equal(withConfirmation({ genesis: OURS }, carriedBy()), undefined);
  assert.equal(withConfirmation({ genesis: OURS }, carriedBy('a')), undefined, 'our own card');
  assert.equal(withConfirmation({ genesis: OURS }, carriedBy('b'))?.confirmed, true);
});

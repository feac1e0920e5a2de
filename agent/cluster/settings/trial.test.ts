import assert from 'node:assert/strict';
import { test } from 'node:test';
import { KEYS } from '../../base/records/keys.ts';
import { NO_SETTINGS } from '../../base/records/settings.ts';
import { createMemoryEtcd } from '../../testing/memory-etcd.ts';
import { createJudge } from './judge.ts';
import { conclude, HISTORY_LENGTH, readRevision, readStored, startTrial } from './store.ts';
import {
  GIVE_UP_MS,
  nextPosition,
  ORPHAN_MS,
  type Position,
  RETRY_MS,
  SETTLE_MS,
  verdictOf,
} from './trial.ts';

const revision = { ...NO_SETTINGS, id: 'new', number: 1, values: { 'mesh.port': 5, 'mail.port': 26 } };
const trial = { revision, cluster: 'c', judge: 'a', nodes: ['a', 'b'], slack: 1 };
const ON_TRIAL = { version: 1, current: NO_SETTINGS, last: 1, trial } as const;
const PASSED = { version: 1, current: revision, last: 1 } as const;
const START = { kept: NO_SETTINGS };

const next = (position: Position, more: object = {}): Position =>
  nextPosition(position, {
    record: ON_TRIAL,
    self: 'b',
    cluster: 'c',
    slack: 1,
    isProven: false,
    nowMs: 0,
    ...more,
  });

test('a node keeps a change only after the verdict, and drops it by its own clock', () => {
  const trying = next(START);
  assert.deepEqual([trying.kept, trying.candidate?.revision], [NO_SETTINGS, revision]);
  assert.equal(next(trying, { record: PASSED }).kept, revision);
  const dropped = next(trying, { nowMs: GIVE_UP_MS });
  assert.deepEqual(
    [dropped.kept, dropped.candidate, next(dropped).candidate],
    [NO_SETTINGS, undefined, undefined],
  );
});

test('a trial is not for a restarted agent, an absent node or a restored cluster', () => {
  for (const it of [
    next({ ...START, tried: 'new' }),
    next(START, { self: 'x' }),
    next(START, { cluster: 'd' }),
  ])
    assert.equal(it.candidate, undefined);
});

test('a node that missed the trial tries the network settings alone, and retries later', () => {
  const record = PASSED;
  const trying = next(START, { record });
  assert.equal(next(trying, { record, isProven: true }).kept, revision);
  const back = next(next(trying, { record, nowMs: GIVE_UP_MS }), { record, nowMs: RETRY_MS });
  assert.deepEqual([back.kept.values, back.candidate], [{ 'mail.port': 26 }, undefined]);
  assert.equal(next(back, { record, nowMs: GIVE_UP_MS + RETRY_MS }).candidate?.revision, revision);
});

test('a change stays only when every node has settled with it and is connected', () => {
  const good = { runs: 'new', number: 1, forMs: SETTLE_MS, unused: [] };
  const verdict = (b: object | undefined, ageMs: number) =>
    verdictOf(trial, new Map(Object.entries({ a: good, ...(b && { b: { ...good, ...b } }) })), ageMs, String);
  assert.deepEqual(verdict({}, SETTLE_MS), {});
  for (const b of [undefined, { forMs: 1 }, { runs: 'old' }, { trouble: 'cut off' }]) {
    assert.equal(verdict(b, SETTLE_MS), undefined);
    assert.match(verdict(b, GIVE_UP_MS)?.takenBack ?? '', /^b: /);
  }
  assert.deepEqual(verdict({ dropped: 'new' }, SETTLE_MS), { takenBack: 'b: the agent restarted' });
});

test('another node ends the trial of a dead judge, whose late verdict fails', async () => {
  const etcd = createMemoryEtcd();
  await startTrial(etcd, await readStored(etcd), trial);
  const stored = await readStored(etcd);
  let nowMs = 0;
  const judge = createJudge(
    etcd,
    async () => new Map(),
    String,
    () => nowMs,
  );
  await judge(stored, 'b', 'c');
  assert.equal(await readRevision(etcd, 1), undefined);
  nowMs = ORPHAN_MS;
  await judge(stored, 'b', 'c');
  assert.equal((await readRevision(etcd, 1))?.takenBack, 'a did not finish the trial');
  assert.equal(await conclude(etcd, stored, revision), false);
});

test('records of version 1 open, a newer one is refused, and the history is bounded', async () => {
  const etcd = createMemoryEtcd();
  const fields =
    '"id":"a","number":1,"parent":0,"values":{"mail.port":3},"changed":["mail.port"],"at":"","by":"root@n1"';
  await etcd.put('/clusteros/settings/v1/state', `{"version":1,"current":{${fields}},"last":1}`);
  await etcd.put('/clusteros/settings/v1/history/1', `{"version":1,${fields}}`);
  for (const it of [(await readStored(etcd)).current, await readRevision(etcd, 1)])
    assert.deepEqual(it?.values, { 'mail.port': 3 });
  await conclude(etcd, await readStored(etcd), { ...revision, number: 1 + HISTORY_LENGTH });
  assert.equal(await readRevision(etcd, 1), undefined);
  await etcd.put(KEYS.settings, `{"version":2,"current":{${fields}},"last":1}`);
  await assert.rejects(readStored(etcd), { code: 'config.unreadable' });
});

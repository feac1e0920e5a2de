import assert from 'node:assert/strict';
import { test } from 'node:test';
import { KEYS } from '../../base/records/keys.ts';
import { registryOf } from '../registry/reduce.ts';
import { whoWaits } from './announce.ts';
import { newsIn, paceOf } from './pace.ts';

test('a step is followed at once, then closely, and a slow machine looks less often', () => {
  const again = (sinceStepMs, tookMs) => paceOf({ isCalm: false, sinceStepMs, tookMs }).againMs;
  assert.deepEqual([again(0, 5), again(200, 5), again(200, 60), again(200, 900)], [0, 100, 240, 500]);
  assert.equal(again(3_000, 5), 500);
  assert.deepEqual(paceOf({ isCalm: true, sinceStepMs: 1, tookMs: 5 }), { againMs: 10_000, restMs: 4_000 });
});

test('a calm node looks at once for a changed member or a failed voter, not for other nodes', () => {
  const entry = (key, modRevision) => ({ key, value: '', createRevision: '1', modRevision, lease: '0' });
  const news = ({ keys = [entry(KEYS.membersChanged, '5')], failed = '' }) => {
    const members = ['a', 'b', 'client'].map((id) => ({ id, status: id === failed ? 'failed' : 'alive' }));
    const resources = {
      consensus: { voters: ['a'], learners: ['b'] },
      gossip: { members },
      registry: registryOf(keys).registry,
    };
    return newsIn({ get: (name) => resources[name] });
  };
  assert.equal(news({ failed: 'client' }), news({}));
  const others = [
    news({}),
    news({ failed: 'a' }),
    news({ failed: 'b' }),
    news({ keys: [entry(KEYS.membersChanged, '6')] }),
    news({ keys: [entry(KEYS.membersChanged, '5'), entry(KEYS.leaving('a'), '7')] }),
  ];
  assert.equal(new Set(others).size, others.length);
});

test('a founder shows its new card to all, the others to the founder, and members to nobody', () => {
  const durable = { genesis: { uuid: 'u', founder: 'a', signature: '' } };
  assert.deepEqual(whoWaits({ self: 'a', shown: 'u' }, durable, ['b', 'c']), ['b', 'c']);
  assert.deepEqual(whoWaits({ self: 'b', shown: 'u' }, durable, ['a', 'c']), ['a']);
  assert.deepEqual(whoWaits({ self: 'a', shown: 'old' }, durable, ['b']), [], 'its card lacks the vote');
  assert.deepEqual(whoWaits({ self: 'a', shown: 'u' }, { ...durable, clusterId: '1' }, ['b']), []);
});

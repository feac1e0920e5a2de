import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DEFAULT_SETTINGS } from '../../base/config/settings.ts';
import { chooseServer } from './choice.ts';
import { progressOf } from './gather.ts';
import { afterStep } from './move.ts';
import { planHome } from './plan.ts';

const node = (name, means, bytes = 1, gathered = '') => ({ id: name, name, means, bytes, gathered });

test('the largest disk among the willing nodes serves, and containers use their volume', () => {
  assert.equal(
    chooseServer([node('a', 'nfs'), node('c', 'nfs', 5), node('b', 'nfs', 5), node('d', 'off', 9)]),
    'b',
  );
  assert.equal(chooseServer([node('a', 'volume'), node('b', 'off')]), 'volume');
});

test('homes stay local if a node could not have them', () => {
  for (const means of ['none', 'set', 'volume'])
    assert.match(chooseServer([node('a', 'nfs'), node('odd', means)]).reason, /\bodd\b/);
  assert.match(chooseServer([node('a', 'off')]).reason, /disabled/);
});

test('a later setting hides no files, and a move keeps the homes shared', () => {
  const nodes = ['a', 'b'].map((id) => ({ id, name: id, address: '10.42.0.1', labels: {} }));
  const { home } = DEFAULT_SETTINGS.workloads;
  assert.equal(planHome({ ...home, server: 'b' }, 'a', nodes, { chosen: 'a' }).act, 'serve');
  const moved = afterStep(
    { chosen: 'a', gather: '1', move: { from: 'a', to: 'b', step: 'finish' } },
    '7',
    '7 done\n',
  );
  assert.equal(moved.gather, '1');
  assert.equal(planHome(home, 'b', nodes, moved).act, 'serve');
  assert.equal(planHome(home, 'b', nodes, { server: 'b' }).act, 'none', 'the setting was removed');
});

test('only the result of this round counts', () => {
  const members = Object.entries({ a: 'alive', b: 'alive', c: 'alive', d: 'failed', e: 'left' }).map(
    ([id, status]) => ({ id, name: id, status }),
  );
  const answers = [
    node('a', 'nfs', 1, '2 done'),
    node('b', 'nfs', 1, '1 done'),
    node('c', 'nfs', 1, '2 failed x y'),
  ];
  assert.deepEqual(
    progressOf('2', members, answers).map(({ state, accounts }) => [state, ...accounts].join(' ')),
    ['done', 'copying', 'failed x y', 'absent'],
  );
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { IDS } from '../../testing/snapshot.ts';
import { isAmong } from './spread.ts';

const ALL = IDS.map((id, index) => ({ id, labels: index === 3 ? { disk: 'hdd' } : {} }));

/** Who runs it, each by its own answer. */
function running(nodes: string, { alive = IDS as readonly string[], where = '' } = {}): string[] {
  const voters = IDS.slice(0, 3);
  return alive.filter((me) => {
    const others = alive.filter((id) => id !== me);
    return isAmong({ name: 'page', nodes, where }, { me, voters, alive: others, nodes: ALL }) === true;
  });
}

test('a workload runs on every node, on the voters, or on a number of nodes', () => {
  assert.deepEqual(running('every'), IDS);
  assert.deepEqual(running('voters'), IDS.slice(0, 3));
  assert.equal(running('2').length, 2);
  assert.deepEqual(running('9'), IDS);
});

test('a dead node is replaced by one other, and the rest stay', () => {
  const [first = '', second = ''] = running('2');
  const after = running('2', { alive: IDS.filter((id) => id !== first) });
  assert.equal(after.length, 2);
  assert.ok(after.includes(second));
  assert.deepEqual(running('2'), [first, second].toSorted());
});

test('nodes without the wanted labels do not count, and a node that is left out says why', () => {
  assert.deepEqual(running('4', { where: '!disk' }), IDS.slice(0, 3));
  const [me] = IDS.filter((id) => !running('1').includes(id));
  assert.ok(me);
  const others = IDS.filter((id) => id !== me);
  const said = isAmong(
    { name: 'page', nodes: '1', where: '' },
    { me, voters: [], alive: others, nodes: ALL },
  );
  assert.deepEqual(said, {
    reason: '1 other node runs it',
    endedBy: 'no action needed; to run it here, change workloads.page.nodes',
  });
});

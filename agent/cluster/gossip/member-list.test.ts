import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createMemberList } from './member-list.ts';
import { member } from './testing/fixtures.ts';

test('an event costs a question about its member; a flood of them or a minute, the whole list', async () => {
  let known = ['a', 'b', 'c'].map((id) => member(id, '10.0.0.1'));
  const asked: string[] = [];
  const serf = {
    members: async () => (asked.push('all') ? structuredClone(known) : []),
    membersNamed: async (names: readonly string[]) =>
      asked.push(names.join()) ? structuredClone(known.filter(({ id }) => names.includes(id))) : [],
  };
  const list = createMemberList();
  const after = async (nowMs: number, ...named: string[]) => {
    named.forEach(list.note);
    await list.refresh(serf, 'a', nowMs);
    return asked.splice(0);
  };
  assert.deepEqual([await after(0), await after(1_000)], [['all'], []]);
  const first = list.now();
  assert.deepEqual(await after(10_000), ['a']);
  assert.equal(list.now(), first);
  known = [known[0], { ...known[1], status: 'failed' }, member('d', '10.0.0.4')];
  assert.deepEqual(await after(11_000, 'b', 'c', 'd'), ['b,c,d']);
  assert.deepEqual(
    list.now().map(({ id, status, sinceMs }) => `${id} ${status} ${sinceMs}`),
    ['a alive 0', 'b failed 11000', 'd alive 11000'],
  );
  assert.deepEqual(await after(12_000, ...Array.from({ length: 40 }, (_, index) => `n${index}`)), ['all']);
  assert.deepEqual(await after(72_000), ['all']);
});

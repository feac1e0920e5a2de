import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type CopyState, chooseCopies, isEnough, PATIENCE_MS } from './copies.ts';

const CHOICE = { role: 'slurm', voters: ['b', 'c'], current: [], troubled: new Set<string>() };
const ELIGIBLE = ['b', 'c', 'd', 'e', 'f'];

test('two nodes get a copy: voters first, and they stay while they can', () => {
  assert.deepEqual([...chooseCopies({ ...CHOICE, eligible: ELIGIBLE })].sort(), ['b', 'c']);
  const without = chooseCopies({ ...CHOICE, eligible: ['b', 'd', 'e', 'f'] });
  const [, other = ''] = without;
  assert.deepEqual([without[0], without.length, ELIGIBLE.includes(other)], ['b', 2, true]);
  const back = chooseCopies({ ...CHOICE, eligible: ELIGIBLE, current: without });
  assert.deepEqual([...back].sort(), ['b', other].sort(), 'who has a copy keeps it, though a voter is back');
  assert.deepEqual(chooseCopies({ ...CHOICE, eligible: [] }), []);
});

test('a failing copy is replaced by another node, and used when there is no other', () => {
  const troubled = new Set(['b']);
  const current = ['b', 'c'];
  assert.ok(!chooseCopies({ ...CHOICE, eligible: ELIGIBLE, current, troubled }).includes('b'));
  assert.deepEqual([...chooseCopies({ ...CHOICE, eligible: ['b', 'c'], current, troubled })].sort(), current);
});

test('a generation counts when most copies have it, and waits have a limit', () => {
  const copy = (id: string, acked: string, fault?: string): CopyState => ({ id, acked, fault });
  const both = new Set(['b', 'c']);
  const enough = (copies: CopyState[], inStep: ReadonlySet<string>, ageMs: number) =>
    isEnough(copies, inStep, '7.2.0', ageMs);
  assert.equal(enough([copy('b', '7.1.0'), copy('c', '7.1.0')], both, 0), false);
  assert.equal(enough([copy('b', '7.2.0'), copy('c', '7.1.0')], both, 0), true);
  assert.equal(enough([copy('b', '7.3.0'), copy('c', '7.1.0')], both, 0), true, 'more is as good');
  assert.equal(enough([copy('b', '7.2.0/part'), copy('c', '7.1.0')], both, 0), false, 'a part is not');
  assert.equal(enough([copy('b', '7.1.0')], both, PATIENCE_MS - 1), false, 'of two both must have it');
  assert.equal(enough([copy('b', '7.1.0')], both, PATIENCE_MS), true, 'a slow one leaves the set');
  assert.equal(enough([copy('b', '7.1.0', 'its disk is full')], both, 0), true, 'a failing one at once');
  assert.equal(enough([copy('b', '')], new Set(), 0), true, 'one that is far behind is not waited for');
  assert.equal(enough([], both, 0), true, 'alone');
});

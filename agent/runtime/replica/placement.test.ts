import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PackPlace } from './pack.ts';
import { placePacks } from './placement.ts';

const WHOLE = { generation: 1, digest: '', takenAt: '', clean: false, facts: {} };

/** Each pack of these positions follows the one before it and ends a generation. */
function packsAt(after: string, ...positions: string[]): PackPlace[] {
  return positions.map((at, index) => ({
    ...{ offset: 0, length: 1 },
    head: { at, after: positions[index - 1] ?? after, whole: WHOLE },
  }));
}

function chainOf(...positions: string[]) {
  return { packs: packsAt('', ...positions), indexOf: (at: string) => positions.indexOf(at) };
}

test('packs go on where they follow, and those that are there already are omitted', () => {
  const chain = chainOf('7.1.0', '7.2.0');
  const place = (after: string, ...positions: string[]) =>
    placePacks([chain], '7', after, packsAt(after, ...positions));
  assert.deepEqual(place('7.2.0', '7.3.0'), { chain, keep: [], known: 0 });
  assert.deepEqual(place('7.1.0', '7.2.0', '7.3.0'), { chain, keep: [], known: 1 });
  assert.deepEqual(place('', '7.1.0', '7.2.0'), { chain, keep: [], known: 2 });
  assert.equal(place('7.3.0', '7.4.0'), undefined, 'there is a gap');
});

test('a later holder replaces what an earlier one sent beside it, never the other way round', () => {
  const chain = chainOf('7.1.0', '7.2.0');
  const packs = packsAt('7.1.0', '9.2.0');
  assert.deepEqual(placePacks([chain], '9', '7.1.0', packs), { chain, keep: [], known: 0, cutAt: 1 });
  const later = chainOf('7.1.0', '9.2.0');
  const late = packsAt('7.1.0', '7.2.0');
  assert.throws(() => placePacks([later], '7', '7.1.0', late), { code: 'replica.older' });
});

test('a whole state begins a new file, unless it is older than what is here', () => {
  const chain = chainOf('7.1.0', '7.2.0');
  const place = (epoch: string, at: string) => placePacks([chain], epoch, '', packsAt('', at));
  assert.deepEqual(place('7', '7.3.0'), { chain: undefined, keep: [chain], known: 0 });
  assert.deepEqual(place('9', '9.1.0'), { chain: undefined, keep: [chain], known: 0 });
  assert.equal(place('7', '7.1.1'), undefined);
});

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { test } from 'node:test';
import { chunksOf } from '../../../agent/base/media/chunks.ts';
import { differenceOf } from './difference.ts';

const old = createHash('shake128', { outputLength: 2_000_000 }).digest();

test('an insertion costs the chunks around it, and the pieces give the new file', () => {
  const changed = Buffer.concat([old.subarray(0, 700_000), Buffer.from('new'), old.subarray(700_000)]);
  const listed = chunksOf(old).map(({ id, length }) => `${id} ${length}`);
  const { pieces, missing } = differenceOf(changed, listed.join('\n'));
  assert.deepEqual(
    pieces.map(({ from }) => from),
    ['old', 'sent', 'old'],
  );
  assert.ok(missing.length < 100_000);
  const parts = pieces.map(({ from, offset, length }) =>
    (from === 'old' ? old : missing).subarray(offset, offset + length),
  );
  assert.ok(Buffer.concat(parts).equals(changed));
});

test('an agent that cannot list its chunks gets all of them', () => {
  assert.deepEqual(differenceOf(old, 'unknown command').pieces, [
    { from: 'sent', offset: 0, length: old.length },
  ]);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bytesOf, wordsIn } from './raw-text.ts';

test('words keep their bytes, in UTF-8 and in any other encoding', () => {
  const bytes = Buffer.concat([Buffer.from('A=\u{1f480}\u00e4\0'), Buffer.from('B=a\nb\xff=\xe4', 'latin1')]);
  assert.equal(wordsIn(bytes)[0], 'A=\u{1f480}\u00e4');
  assert.deepEqual(bytesOf(wordsIn(bytes).join('\0')), bytes);
});

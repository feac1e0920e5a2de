import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createDialogue } from './dialogue.ts';

/** Tells its process id and what it was asked, in two lines. */
const ECHO =
  'while read -r line; do [ "$line" = die ] && exit; [ "$line" = rest ] || printf "%s\\n%s\\n.\\n" $$ "$line"; done';

test('one process answers all questions', async () => {
  const dialogue = createDialogue(['sh', '-c', ECHO]);
  const [first, second] = [await dialogue.ask('one two'), await dialogue.ask('three')];
  dialogue.end();
  assert.deepEqual([first[1], second[1]], ['one two', 'three']);
  assert.equal(first[0], second[0]);
});

test('after an end and after a silence the next question starts the program again', async () => {
  const dialogue = createDialogue(['sh', '-c', ECHO]);
  await assert.rejects(dialogue.ask('die'), { code: 'program.ended' });
  await assert.rejects(dialogue.ask('rest', 50), { code: 'program.timeout' });
  assert.equal((await dialogue.ask('one'))[1], 'one');
  dialogue.end();
});

test('a missing program is an error with its name', async () => {
  await assert.rejects(createDialogue(['no-such-program']).ask('one'), { code: 'program.missing' });
});

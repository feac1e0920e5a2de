import assert from 'node:assert/strict';
import { test } from 'node:test';
import { zstdDecompressSync } from 'node:zlib';
import { startThread } from './thread.ts';
import type { Task } from './zstd-thread.ts';

const BLOCK = Buffer.alloc(4096, 'a');
const start = () => startThread<Task, number[]>(new URL('./zstd-thread.ts', import.meta.url));
const task = (room: number) => ({
  blocks: [BLOCK],
  into: Buffer.from(new SharedArrayBuffer(room)),
  params: {},
});

test('a thread answers all its questions before it ends', async () => {
  const thread = start();
  const asked = [task(100), task(100), task(100)].map((one) => ({ ...one, lengths: thread.ask(one) }));
  await thread.end();
  for (const { into, lengths } of asked) {
    const [length] = await lengths;
    assert.deepEqual(zstdDecompressSync(into.subarray(0, length)), BLOCK);
  }
  await assert.rejects(thread.ask(task(100)), /the thread has ended/);
});

test('a thread that has failed ends, and its later questions get the same error', async () => {
  const thread = start();
  const unknownParameter = { ...task(100), params: { 99999: 1 } };
  const asked = [thread.ask(unknownParameter), thread.ask(task(100))];
  await thread.end();
  for (const answer of asked) await assert.rejects(answer, { code: 'ERR_ZSTD_INVALID_PARAM' });
});

import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import * as path from 'node:path';
import { type TestContext, test } from 'node:test';
import { makeSandbox } from '../../testing/sandbox.ts';
import { roleFolder } from './role-folder.ts';
import { applyChanges, chunkBytes, chunkDigest, emptyTree } from './tree.ts';

const LARGE = Buffer.alloc(chunkBytes(1) * 2 + 5, 'large ');

/** A tree with a folder that may not be written to, an empty file, one of three chunks and one of its chunks again. */
function state() {
  const length = chunkBytes(LARGE.length);
  const parts = [0, 1, 2].map((index) => LARGE.subarray(index * length, (index + 1) * length));
  const digests = parts.map(chunkDigest);
  const tree = emptyTree();
  applyChanges(tree, [
    ['job', { mode: 0o500, chunks: [] }],
    ['job/large', { mode: 0o640, size: LARGE.length, chunks: digests }],
    ['job/part', { mode: 0o700, size: length, chunks: digests.slice(0, 1) }],
    ['empty', { mode: 0o600, size: 0, chunks: [] }],
  ]);
  async function* chunks(until = parts.length) {
    for (const [index, part] of parts.slice(0, until).entries()) yield [digests[index] ?? '', part] as const;
  }
  return { tree, chunks };
}

function station(t: TestContext) {
  const { folder: root } = makeSandbox(t);
  const place = path.join(root, 'state/role');
  mkdirSync(place, { recursive: true });
  writeFileSync(path.join(place, 'old'), 'what was there');
  return { place, folder: roleFolder({ folder: place, noteFile: path.join(root, 'run/states/role') }) };
}

test('a restored state replaces the old one, which stays beside it', async (t) => {
  const { place, folder } = station(t);
  const { tree, chunks } = state();
  await folder.hold('7');
  assert.equal(await folder.lastHeld(), '7');
  for (const before of [['old'], ['empty', 'job']]) {
    await folder.replace(tree, chunks(), new AbortController().signal);
    assert.equal(await folder.lastHeld(), undefined, 'it is not what that holder left');
    assert.deepEqual(readdirSync(`${place}.before`), before);
  }
  assert.deepEqual(readFileSync(path.join(place, 'job/large')), LARGE);
  assert.equal(readFileSync(path.join(place, 'job/part')).length, chunkBytes(1));
  const modes = ['job', 'job/large', 'job/part', 'empty'].map(
    (name) => statSync(path.join(place, name)).mode & 0o777,
  );
  assert.deepEqual(modes, [0o500, 0o640, 0o700, 0o600]);
});

test('an interrupted restore leaves the old state in place', async (t) => {
  const { place, folder } = station(t);
  const { tree, chunks } = state();
  const stop = new AbortController();
  async function* broken() {
    yield* chunks(1);
    stop.abort();
    yield* chunks();
  }
  await assert.rejects(folder.replace(tree, broken(), stop.signal));
  assert.deepEqual([readdirSync(place), existsSync(`${place}.before`)], [['old'], false]);
});

test('a state that lacks a folder is restored with all its files', async (t) => {
  const { place, folder } = station(t);
  const bytes = Buffer.from('#!/bin/sh');
  const file = { mode: 0o600, size: bytes.length, chunks: [chunkDigest(bytes)] };
  const tree = emptyTree();
  applyChanges(tree, [['hash.1/job.7/script', file]]);
  async function* chunks() {
    yield [chunkDigest(bytes), bytes] as const;
  }
  await folder.replace(tree, chunks(), new AbortController().signal);
  assert.deepEqual(readFileSync(path.join(place, 'hash.1/job.7/script')), bytes);
});

test('a state that was drafted is completed with what differs, and nothing of the draft is left', async (t) => {
  const { place, folder } = station(t);
  const { tree, chunks } = state();
  await folder.draft(tree, chunks());
  assert.deepEqual(readdirSync(place), ['old'], 'a draft replaces nothing');
  const drafted = statSync(`${place}.restoring/job/part`).ino;
  const short = Buffer.from('short');
  applyChanges(tree, [
    ['job/large', { mode: 0o600, size: short.length, chunks: [chunkDigest(short)] }],
    ['empty', undefined],
    ['new', { mode: 0o750, chunks: [] }],
  ]);
  async function* more() {
    yield [chunkDigest(short), short] as const;
  }
  await folder.replace(tree, more(), new AbortController().signal);
  assert.deepEqual(readdirSync(place, { recursive: true }).sort(), ['job', 'job/large', 'job/part', 'new']);
  assert.deepEqual(readFileSync(path.join(place, 'job/large')), short);
  const part = statSync(path.join(place, 'job/part'));
  assert.deepEqual([part.ino, part.size, part.mode & 0o777], [drafted, chunkBytes(1), 0o700]);
});

test('a draft that failed, or was removed, is not built upon', async (t) => {
  const { place, folder } = station(t);
  const { tree, chunks } = state();
  async function* damaged() {
    yield* chunks(1);
    throw new Error('damaged');
  }
  await assert.rejects(folder.draft(tree, damaged()), /damaged/);
  assert.equal(existsSync(`${place}.restoring`), false);
  await folder.draft(tree, chunks());
  rmSync(`${place}.restoring`, { recursive: true });
  await folder.replace(tree, chunks(), new AbortController().signal);
  assert.deepEqual(readFileSync(path.join(place, 'job/large')), LARGE);
});

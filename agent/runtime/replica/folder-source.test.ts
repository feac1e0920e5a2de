import assert from 'node:assert/strict';
import {
  appendFileSync,
  chmodSync,
  closeSync,
  ftruncateSync,
  linkSync,
  mkdirSync,
  openSync,
  renameSync,
  rmSync,
  unlinkSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import * as path from 'node:path';
import { type TestContext, test } from 'node:test';
import { howMany } from '../../../test/depth.ts';
import { clock } from '../../base/host.ts';
import { makeSandbox } from '../../testing/sandbox.ts';
import { createFolderSource } from './folder-source.ts';
import { applyChanges, chunkBytes, chunkDigest, emptyTree } from './tree.ts';

/** A folder, and what a holder has of it. */
function station(t: TestContext, nowMs = clock.monotonicMs) {
  const folder = path.join(makeSandbox(t).folder, 'state');
  mkdirSync(folder);
  const source = createFolderSource({ folder, nowMs, wallMs: Date.now });
  t.after(source.close);
  const tree = emptyTree();
  const chunks = new Map<string, Buffer>();
  let sent = 0;
  /** In the middle of a pass. */
  let meanwhile: () => Promise<void> = async () => {};
  const keep = async (digest: string, bytes: Buffer) => {
    const now = meanwhile;
    meanwhile = async () => {};
    await now();
    chunks.set(digest, Buffer.from(bytes));
    sent += bytes.length;
  };
  const take = async (isFinal = false) => {
    const changes = await source.take(tree, keep, isFinal);
    applyChanges(tree, changes);
    return changes.length;
  };
  return {
    file: (name: string) => path.join(folder, name),
    during: (work: () => Promise<void>) => {
      meanwhile = work;
    },
    tree,
    take,
    /** Wait until all is taken that is there. @returns bytes that were sent meanwhile */
    async settle(): Promise<number> {
      const before = sent;
      for (const end = clock.monotonicMs() + 60_000; ; ) {
        // Events come once the loop has turned.
        await clock.pause(10);
        if (source.behind() === undefined && (source.dueMs() ?? 0) > clock.monotonicMs())
          return sent - before;
        if (clock.monotonicMs() > end) throw new Error('it never comes to rest');
        if ((source.dueMs() ?? 0) <= clock.monotonicMs()) await take();
      }
    },
    text: (name: string) =>
      Buffer.concat(
        (tree.entries.get(name)?.chunks ?? []).map((one) => chunks.get(one) ?? Buffer.alloc(0)),
      ).toString(),
  };
}

test('added, changed and removed files and folders are tracked', async (t) => {
  const { file, tree, settle, text } = station(t);
  writeFileSync(file('old'), 'there before');
  await settle();
  assert.equal(text('old'), 'there before');

  mkdirSync(file('hash.1/job.7'), { recursive: true });
  writeFileSync(file('hash.1/job.7/script'), '#!/bin/sh\n', { mode: 0o700 });
  writeFileSync(file('state.new'), 'half');
  await settle();
  assert.deepEqual([...tree.entries.keys()].sort(), ['hash.1', 'hash.1/job.7', 'hash.1/job.7/script', 'old']);
  assert.equal(tree.entries.get('hash.1/job.7/script')?.mode, 0o700);

  // Into a folder that was made a moment ago, and again where another one was.
  appendFileSync(file('hash.1/job.7/script'), 'echo\n');
  chmodSync(file('old'), 0o640);
  await settle();
  assert.deepEqual(
    [text('hash.1/job.7/script'), tree.entries.get('old')?.mode],
    ['#!/bin/sh\necho\n', 0o640],
  );
  rmSync(file('hash.1/job.7'), { recursive: true });
  mkdirSync(file('hash.1/job.7'));
  await settle();
  writeFileSync(file('hash.1/job.7/environment'), 'A=1');
  await settle();
  assert.deepEqual([...tree.entries.keys()].sort(), [
    'hash.1',
    'hash.1/job.7',
    'hash.1/job.7/environment',
    'old',
  ]);
  renameSync(file('hash.1'), file('hash.2'));
  await settle();
  assert.deepEqual([...tree.entries.keys()].sort(), [
    'hash.2',
    'hash.2/job.7',
    'hash.2/job.7/environment',
    'old',
  ]);
});

test('a folder whose mode changes during the read is tracked all the same', async (t) => {
  const { file, during, settle, tree } = station(t);
  writeFileSync(file('first'), '1');
  during(async () => {
    // Node reports it as if the folder had another name now.
    chmodSync(file('.'), 0o711);
    await clock.pause(50);
  });
  await settle();
  writeFileSync(file('later'), '2');
  await settle();
  assert.deepEqual([...tree.entries.keys()].sort(), ['first', 'later']);
});

test('files removed before the first look are gone, and no file stays without its folder', async (t) => {
  const { file, settle, tree } = station(t);
  const folder = { mode: 0o700, chunks: [] };
  const empty = { mode: 0o600, size: 0, chunks: [] };
  applyChanges(tree, [
    ['hash.1', folder],
    ['hash.1/job.7', folder],
    ['hash.1/job.7/script', empty],
    ['hash.2', folder],
    ['hash.2/job.8', folder],
    ['hash.2/job.8/script', empty],
  ]);
  mkdirSync(file('hash.2'));
  await settle();
  assert.deepEqual([...tree.entries.keys()], ['hash.2']);
});

test('a generation that fails midway loses nothing', async (t) => {
  const { file, during, settle, take, tree } = station(t);
  mkdirSync(file('job'));
  for (const name of ['a', 'b', 'c']) writeFileSync(file(`job/${name}`), name);
  during(async () => {
    during(() => Promise.reject(new Error('the disk is full')));
  });
  await assert.rejects(take());
  await settle();
  assert.deepEqual([...tree.entries.keys()].sort(), ['job', 'job/a', 'job/b', 'job/c']);
});

test('a file replaced by unlink and link is never missing, and its old content is not resent', async (t) => {
  let frozenMs: number | undefined;
  const { file, tree, settle, take } = station(t, () => frozenMs ?? clock.monotonicMs());
  writeFileSync(file('job_state'), 'a'.repeat(1_000));
  await settle();
  frozenMs = clock.monotonicMs();
  writeFileSync(file('job_state.new'), 'b'.repeat(10));
  linkSync(file('job_state'), file('job_state.old'));
  unlinkSync(file('job_state'));
  await clock.pause(5);
  await take();
  assert.ok(tree.entries.has('job_state'), 'a moment without a name is no end');
  linkSync(file('job_state.new'), file('job_state'));
  frozenMs = undefined;
  unlinkSync(file('job_state.new'));
  assert.equal(await settle(), 10);
  assert.deepEqual([...tree.entries.keys()].sort(), ['job_state', 'job_state.old']);
  assert.equal(tree.entries.get('job_state')?.size, 10);
  unlinkSync(file('job_state'));
  await settle();
  assert.deepEqual([...tree.entries.keys()], ['job_state.old']);
});

test('only the changed chunk of a large file is sent', async (t) => {
  const { file, tree, settle } = station(t);
  const size = howMany(64, 1_024, 'a file of 1 GiB that changes in place', 1) * 2 ** 20;
  const chunk = chunkBytes(size);
  const fd = openSync(file('large'), 'w');
  t.after(() => closeSync(fd));
  ftruncateSync(fd, size);
  // Holes: one chunk of zeros stands for all of them.
  assert.equal(await settle(), chunk);
  const [zeros] = tree.entries.get('large')?.chunks ?? [];
  writeSync(fd, 'changed', 700 * chunk);
  assert.equal(await settle(), chunk);
  const chunks = tree.entries.get('large')?.chunks ?? [];
  assert.deepEqual([chunks.length, chunks.findIndex((one) => one !== zeros)], [size / chunk, 700]);
});

test('changes that the kernel did not report are found', async (t) => {
  const { file, tree, settle } = station(t);
  await settle();
  // More than its queue holds, while nobody reads it. Alike ones in a row would count as one.
  const files = ['one', 'two'].map((name) => openSync(file(name), 'w'));
  for (let at = 0; at < 20_000; at += 1) writeSync(files[at % 2] ?? 0, 'x');
  for (const fd of files) closeSync(fd);
  writeFileSync(file('last'), 'after them');
  await settle();
  assert.equal(tree.entries.get('last')?.chunks[0], chunkDigest(Buffer.from('after them')));
});

test('with a hundred thousand files, one change does not read the others', async (t) => {
  const { file, tree, settle } = station(t);
  const folders = howMany(5, 100, '100,000 files in the folder of a role', 1);
  for (let folder = 0; folder < folders; folder += 1) {
    mkdirSync(file(`d${folder}`));
    for (let at = 0; at < 1_000; at += 1) writeFileSync(file(`d${folder}/f${at}`), `${folder} ${at}`);
  }
  const startMs = clock.monotonicMs();
  await settle();
  t.diagnostic(`${((clock.monotonicMs() - startMs) / 1_000).toFixed(1)} s`);
  assert.equal(tree.entries.size, folders * 1_001);
  writeFileSync(file('d3/f7'), 'other');
  const changedMs = clock.monotonicMs();
  assert.equal(await settle(), 5);
  t.diagnostic(`${(clock.monotonicMs() - changedMs).toFixed(0)} ms`);
});

import assert from 'node:assert/strict';
import * as fs from 'node:fs/promises';
import * as path from 'node:path';
import { type TestContext, test } from 'node:test';
import { files } from '../../host.ts';
import type { Piece } from '../segments.ts';
import { EPOCH, freshFolder, needs, output } from '../testing/images.ts';
import { chance } from '../testing/live.ts';
import { BLOCK_SIZE } from './tables.ts';
import { writeSquashfs } from './write.ts';

const TOOLS = needs('unsquashfs');

interface Given {
  readonly path: string;
  readonly mode?: number;
  readonly size: number;
  readonly pieces: readonly Piece[];
}

function whole(name: string, bytes: Buffer, mode = 0o644): Given {
  return { path: name, mode, size: bytes.length, pieces: [{ offset: 0, bytes }] };
}

/** @returns the squashfs, and the folder into which unsquashfs has put its files */
async function packed(t: TestContext, given: readonly Given[]) {
  const folder = freshFolder(t);
  const [file, tree] = [path.join(folder, 'x.squashfs'), path.join(folder, 'tree')];
  await files.withNewFile(file, 'wx', (out) =>
    writeSquashfs(out, EPOCH, async (add) => {
      for (const { pieces, ...each } of given) await Promise.all(pieces.map(add({ mode: 0o644, ...each })));
    }),
  );
  output(['unsquashfs', '-quiet', '-no-progress', '-dest', tree, file]);
  return { file, tree };
}

test('unsquashfs finds each file with its bytes, mode and time', TOOLS, async (t) => {
  const given = [
    whole('empty', Buffer.alloc(0)),
    whole('a/b/script', Buffer.from('#!/bin/sh\n'), 0o755),
    whole('a/text', Buffer.alloc(7 * BLOCK_SIZE + 5, 'text')),
    whole('a-b/chance', chance('chance', 2 * BLOCK_SIZE)),
    whole('a-b/zeros', Buffer.alloc(BLOCK_SIZE + 1)),
  ];
  const { file, tree } = await packed(t, given);
  for (const { path: name, mode, pieces } of given) {
    assert.deepEqual(await fs.readFile(path.join(tree, name)), pieces[0]?.bytes, name);
    const stat = await fs.stat(path.join(tree, name));
    assert.deepEqual([stat.mode & 0o7777, stat.mtimeMs], [mode, EPOCH * 1000], name);
  }
  const { size } = await fs.stat(file);
  assert.equal(size, 2 * BLOCK_SIZE + 4096, 'only what no program makes smaller takes room');
});

test('what is left out of a file is a hole, beyond 4 GiB too', TOOLS, async (t) => {
  const [size, offset] = [5 * 2 ** 30, 2 ** 32 + BLOCK_SIZE];
  const bytes = chance('late', BLOCK_SIZE);
  const { tree } = await packed(t, [
    { path: 'disk', size, pieces: [{ offset, bytes }] },
    whole('after', Buffer.from('after')),
  ]);
  await using disk = await fs.open(path.join(tree, 'disk'));
  assert.equal((await disk.stat()).size, size);
  const { buffer } = await disk.read(Buffer.alloc(BLOCK_SIZE + 2, 1), 0, BLOCK_SIZE + 2, offset - 1);
  assert.deepEqual(buffer, Buffer.concat([Buffer.alloc(1), bytes, Buffer.alloc(1)]));
  assert.equal(await fs.readFile(path.join(tree, 'after'), 'utf8'), 'after');
});

test('the tables may be longer than a block of metadata', TOOLS, async (t) => {
  const names = Array.from({ length: 1100 }, (_, at) => `folder-${at % 7}/file-${at}`);
  const given = names.map((name) => whole(name, Buffer.from(name)));
  const { tree } = await packed(t, given);
  for (const name of names) assert.equal(await fs.readFile(path.join(tree, name), 'utf8'), name);
});

import assert from 'node:assert/strict';
import * as fs from 'node:fs/promises';
import * as path from 'node:path';
import { test } from 'node:test';
import { freshFolder, node } from '../testing/images.ts';
import { liveOptions } from '../testing/live.ts';
import { liveSquashfs } from './squashfs.ts';

test('a full disk is reported as such', async (t) => {
  const options = liveOptions(freshFolder(t), 'usb');
  await fs.symlink('/dev/full', path.join(options.workFolder, `live-${options.ids.disk}.squashfs.part`));
  await assert.rejects(liveSquashfs(options), { code: 'disk.full', exit: 'storage' });
});

test('a truncated source is reported and leaves no squashfs', async (t) => {
  const folder = freshFolder(t);
  const options = liveOptions(folder, 'usb');
  const source = path.join(folder, 'source');
  await fs.writeFile(source, 'short');
  const handle = await fs.open(source);
  t.after(() => handle.close());
  const lost = node('file', { size: 1_000_000, source: { handle, position: 0 } });
  const tree = new Map([...options.root.tree, ['usr/lost', lost] as const]);
  await assert.rejects(
    liveSquashfs({ ...options, root: { ...options.root, tree } }),
    /ends early, at byte 5/,
  );
  assert.deepEqual(
    (await fs.readdir(folder)).filter((name) => name.endsWith('.squashfs')),
    [],
  );
});

test('a source that cannot be read is not reported as a disk that cannot be written', async (t) => {
  const folder = freshFolder(t);
  const options = liveOptions(folder, 'usb');
  const handle = await fs.open(path.join(folder, 'source'), 'w');
  t.after(() => handle.close());
  const lost = node('file', { size: 1_000, source: { handle, position: 0 } });
  const tree = new Map([...options.root.tree, ['usr/lost', lost] as const]);
  await assert.rejects(liveSquashfs({ ...options, root: { ...options.root, tree } }), {
    code: 'file.unreadable',
  });
});

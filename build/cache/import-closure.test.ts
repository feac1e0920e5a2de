import assert from 'node:assert/strict';
import * as path from 'node:path';
import { test } from 'node:test';
import { importClosure } from './import-closure.ts';

test("the assembler's key covers its imports from other folders, including threads", async () => {
  const closure = await importClosure([path.join(import.meta.dirname, '../assemble/targets.ts')]);
  for (const file of [
    'build/assemble/usb/usb-image.ts',
    'build/flash/bmap.ts',
    'agent/base/media/gpt.ts',
    'build/assemble/zstd-thread.ts',
  ])
    assert.ok(closure.includes(file), `${file} is not in ${closure.join(' ')}`);
  assert.ok(!closure.some((file) => file.endsWith('.test.ts') || file.includes('node_modules')));
});

test('the closure of a layer has the files of its folder', async () => {
  const closure = await importClosure([path.join(import.meta.dirname, '../assemble/targets.ts')]);
  assert.ok(closure.includes('image-layers/live/files/etc/systemd/system/clusteros-installer.service'));
});

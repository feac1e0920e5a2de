import assert from 'node:assert/strict';
import * as fs from 'node:fs/promises';
import * as path from 'node:path';
import { type TestContext, test } from 'node:test';
import { readImage } from '../../host/image-stream.ts';
import { files } from '../../host.ts';
import { type DiskImage, eachPiece, imageOf, inOrder, wholeImage } from '../segments.ts';
import { call, freshFolder, needs, output } from '../testing/images.ts';
import { chance } from '../testing/live.ts';
import { writeZstdFile } from './zstd-file.ts';

const MIB = 2 ** 20;

async function written(t: TestContext, image: DiskImage): Promise<string> {
  const file = path.join(freshFolder(t), 'x.zst');
  await files.withNewFile(file, 'wx', (out) =>
    writeZstdFile(out, image.size, (take) => eachPiece(image, take)),
  );
  return file;
}

test('zstd and flash read an image back, with its zeros, wherever it ends', needs('zstd'), async (t) => {
  const source = chance('some', 3 * MIB);
  for (const size of [12 * MIB + 7, 20 * MIB, 20 * MIB + 5]) {
    const image = inOrder(size, [{ offset: 9 * MIB + 7, length: source.length, source }]);
    const file = await written(t, image);
    const wanted = await wholeImage(image);
    output(['zstd', '--decompress', '--quiet', file]);
    assert.ok(wanted.equals(await fs.readFile(file.slice(0, -4))), `zstd, ${size} bytes`);
    assert.ok(wanted.equals(Buffer.concat(await Array.fromAsync(readImage(file)))), `flash, ${size} bytes`);
  }
});

test('zstd notices a changed byte', needs('zstd'), async (t) => {
  const file = await written(t, imageOf(chance('some', MIB)));
  const bytes = await fs.readFile(file);
  bytes.writeUInt8(bytes.readUInt8((MIB / 3) | 0) ^ 1, (MIB / 3) | 0);
  await fs.writeFile(file, bytes);
  assert.match(call(['zstd', '--test', file]).stderr, /checksum/);
});

test('a full disk ends the writing with its error', async () => {
  const image = imageOf(Buffer.alloc(40 * MIB, 'some'));
  await using out = await fs.open('/dev/full', 'r+');
  await assert.rejects(
    writeZstdFile(out, image.size, (take) => eachPiece(image, take)),
    { code: 'ENOSPC' },
  );
});

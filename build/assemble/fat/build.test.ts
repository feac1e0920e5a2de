import assert from 'node:assert/strict';
import * as fs from 'node:fs/promises';
import * as path from 'node:path';
import { test } from 'node:test';
import { imageOf } from '../segments.ts';
import { EPOCH, freshFolder, needs, output, writeRaw } from '../testing/images.ts';
import { chance } from '../testing/live.ts';
import { buildFat } from './build.ts';
import { geometryOf } from './geometry.ts';

const MIB = 2 ** 20;
const TOOLS = needs('fsck.vfat', 'mcopy', 'mdir', 'blkid');
const env = { MTOOLSRC: '/dev/null' };
const OURS = { label: 'ESP', volume: 'cafe0123', epoch: EPOCH };

const FILES = Object.entries({
  'EFI/BOOT/BOOTX64.EFI': 900_000,
  'EFI/debian/grub.cfg': 13,
  'README.txt': 4096,
  empty: 0,
  'examples/13-characters': 1,
  'examples/26.characters.and.two.dots': 4097,
  // More than a cluster holds, with the same first letters.
  ...Object.fromEntries(Array.from({ length: 50 }, (_, at) => [`many/configuration-${at}.yaml`, at])),
}).map(([name, size]) => ({ path: name, bytes: chance(name, size) }));
const CONTENTS = FILES.map(({ path: name, bytes }) => ({ path: name, content: imageOf(bytes) }));

for (const [bits, shape] of [
  [32, { size: 64 * MIB, sector: 512, cluster: 512 }],
  [32, { size: 264 * MIB, sector: 512, cluster: 4096 }],
  [16, { size: 64 * MIB, sector: 512, cluster: 2048 }],
  [16, { size: 64 * MIB, sector: 4096, cluster: 4096 }],
  [12, { size: 4 * MIB, sector: 512, cluster: 2048 }],
] as const) {
  const words = `FAT${bits} with sectors of ${shape.sector} and clusters of ${shape.cluster}`;
  test(`a ${words} is clean, has its files, and takes another one`, TOOLS, async (t) => {
    const folder = freshFolder(t);
    const image = path.join(folder, 'fat');
    await writeRaw(buildFat(CONTENTS, { ...shape, ...OURS }), image);
    const remarks = () => output(['fsck.vfat', '-n', '-V', image]).trim().split('\n').slice(1, -1);
    assert.deepEqual(remarks(), ['Starting check/repair pass.', 'Starting verification pass.']);
    const probed = output(['blkid', '--probe', image]);
    assert.match(probed, new RegExp(`LABEL="ESP" UUID="CAFE-0123" VERSION="FAT${bits}"`));
    assert.match(output(['mdir', '-i', image, '::/EFI/debian'], { env }), /13 2023-11-14 +22:13 +grub.cfg/);
    output(['mcopy', '-i', image, import.meta.filename, '::/many/added.txt'], { env });
    assert.equal(remarks().length, 2);
    output(['mcopy', '-s', '-i', image, '::/*', folder], { env });
    for (const { path: name, bytes } of FILES) {
      assert.ok((await fs.readFile(path.join(folder, name))).equals(bytes), name);
    }
  });
}

test('files that do not fit are refused in numbers', () => {
  const files = [{ path: 'live/initrd.img', content: { size: 40 * MIB, segments: [] } }];
  assert.throws(() => buildFat(files, { size: 34 * MIB, sector: 512, cluster: 512, ...OURS }), {
    code: 'disk.too-small',
    message: /ESP holds 33.* need 40/,
  });
});

test('a size at which readers could take a FAT16 for a FAT32 is refused', () => {
  assert.throws(() => geometryOf({ size: 257 * MIB - 512 * 1024, sector: 512, cluster: 4096 }), /no FAT/);
});

test('a size at which readers could take a FAT12 for a FAT16 is refused', () => {
  assert.throws(() => geometryOf({ size: 8 * MIB, sector: 512, cluster: 2048 }), /no FAT/);
});

import assert from 'node:assert/strict';
import { randomFillSync } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { chance } from '../../../../test/chance.ts';
import { MemoryDevice } from '../testing/memory-device.ts';
import { readJournal, startJournal } from './journal.ts';
import { BLOCK, type Extent, parseExtents, planMoves } from './moves.ts';
import { relocate } from './relocate.ts';

const MIB = 2 ** 20;
const AREA = { offset: MIB, length: 24 * BLOCK };

function deviceWith(bytes: Buffer): MemoryDevice {
  const device = new MemoryDevice(bytes.length, 512);
  device.before.set(bytes);
  device.now.set(bytes);
  return device;
}

test('a scattered file of half the disk reaches its place, whichever write is torn', async (t) => {
  const random = chance(t);
  for (let round = 0; round < 5; round++) {
    const disk = randomFillSync(Buffer.alloc(MIB + AREA.length));
    const target = { offset: MIB + random.below(13) * BLOCK, length: 12 * BLOCK };
    const places = Array.from({ length: 8 }, (_, index) => MIB + index * 3 * BLOCK);
    const file = Buffer.alloc(target.length);
    const extents = [0, 3, 6, 9].map((block): Extent => {
      const [from = 0] = places.splice(random.below(places.length), 1);
      const length = random.pick([2, 3, 3]) * BLOCK;
      disk.copy(file, block * BLOCK, from, from + length);
      return [block * BLOCK, from, length];
    });
    const passes = planMoves(extents, target, AREA);
    const first = deviceWith(disk);
    await relocate(first, (passes && (await startJournal(first, target, passes))) ?? assert.fail());
    for (let count = 1; count <= first.log.length; count++) {
      const again = deviceWith(first.afterCut(count, () => random.chance(0.5)));
      const journal = await readJournal(again);
      if (journal === undefined) assert.ok(again.now.subarray(MIB).equals(disk.subarray(MIB)));
      else {
        await relocate(again, journal);
        assert.ok((await again.read(target.offset, target.length)).equals(file), `write ${count}`);
      }
    }
  }
});

test('a journal of version 1 is resumed; a damaged or newer one moves nothing', async () => {
  const stored = gunzipSync(readFileSync(new URL('../goldens/take-over-1.img.gz', import.meta.url)));
  const resume = async (device: MemoryDevice) =>
    relocate(device, (await readJournal(device)) ?? assert.fail());
  const whole = deviceWith(stored);
  await resume(whole);
  assert.equal((await whole.read(MIB, 3 * BLOCK)).toString().replace(/(.)\1{4095}/g, '$1'), 'a\0b');
  for (const at of [stored.indexOf('1,"next"'), 64 * 1024]) {
    const device = deviceWith(stored);
    device.now.write('2', at);
    await assert.rejects(resume(device), { code: 'install.journal' });
    assert.deepEqual(device.log, []);
  }
});

test('unwritten extents count as zeros, and numbers may fill their columns', () => {
  const output = `   0:        0..       1:      34816..     34817:      2:
   1:        2..       9:      34818..     34825:      8:             unwritten
10000:123456789..123456789:4000000000..4000000000:      1:      34826: last,eof`;
  assert.deepEqual(parseExtents(output, MIB), [
    [0, MIB + 34_816 * BLOCK, 2 * BLOCK],
    [123_456_789 * BLOCK, MIB + 4e9 * BLOCK, BLOCK],
  ]);
});

import assert from 'node:assert/strict';
import * as path from 'node:path';
import { test } from 'node:test';
import { readTable } from '../../../agent/base/media/gpt.ts';
import { matchesGolden } from '../../../qemu/golden.ts';
import { inOrder, type Segment } from '../segments.ts';
import { freshFolder, needs, output, writeRaw } from '../testing/images.ts';
import { biosBoot } from './bios-boot.ts';
import { GRUB_STUB, grubMenu } from './grub-config.ts';
import { diskIdentifiers } from './identifiers.ts';
import { diskLayout, partitionTable } from './partitions.ts';

const MIB = 2 ** 20;
const IDS = diskIdentifiers('a disk');
const UUID = /^[0-9a-f]{8}-[0-9a-f]{4}-8[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$/;

test('disk ids are valid, unique, and depend only on the seed', () => {
  const { espVolume, ...uuids } = IDS;
  for (const [name, uuid] of Object.entries(uuids)) assert.match(uuid, UUID, name);
  assert.match(espVolume, /^[0-9a-f]{8}$/);
  assert.equal(new Set(Object.values(IDS)).size, 6);
  assert.deepEqual(diskIdentifiers('a disk'), IDS);
  const other = Object.values(diskIdentifiers('another disk'));
  assert.deepEqual(
    other.filter((id) => Object.values(IDS).includes(id)),
    [],
  );
});

for (const size of [2048 * MIB, 8192 * MIB, 2 ** 43]) {
  test(`sfdisk accepts the partition table of a disk of ${size / MIB} MiB`, needs('sfdisk'), async (t) => {
    const folder = freshFolder(t);
    const layout = diskLayout(size, 1024 * MIB);
    const table = partitionTable(layout, IDS);
    const disk = await writeRaw(inOrder(size, table), path.join(folder, 'disk.raw'));
    assert.match(output(['sfdisk', '--verify', disk]), /No errors detected/);
    const { partitiontable: found } = JSON.parse(output(['sfdisk', '--json', disk])) as {
      partitiontable: { label: string; id: string; partitions: Record<string, string | number>[] };
    };
    assert.equal(found.label, 'gpt');
    assert.equal(found.id.toLowerCase(), IDS.disk);
    assert.deepEqual(
      found.partitions.map(({ start, size: sectors, type, uuid, name }) => [
        start,
        sectors,
        type,
        String(uuid).toLowerCase(),
        name,
      ]),
      [
        [2048, 2048, '21686148-6449-6E6F-744E-656564454649', IDS.biosBoot, 'bios-boot'],
        [4096, 131_072, 'C12A7328-F81F-11D2-BA4B-00A0C93EC93B', IDS.esp, 'esp'],
        [135_168, 2_097_152, '4F68BCE3-E8CD-4DB1-96E7-FBCAF984B709', IDS.root, 'root-a'],
      ],
    );
  });
}

test('a disk too large for a file on the host gets its table', () => {
  const [start, end] = partitionTable(diskLayout(2 ** 52, MIB), IDS);
  assert.equal(readTable(start?.source as Buffer, 512)?.length, 3);
  assert.equal(end?.offset, 2 ** 52 - 33 * 512);
});

test('the partition table is byte-identical every time', () => {
  const layout = diskLayout(2048 * MIB, MIB);
  assert.deepEqual(partitionTable(layout, IDS), partitionTable(layout, IDS));
});

const LAYOUT = diskLayout(2048 * MIB, MIB);

function bootImage(): Buffer {
  const boot = Buffer.alloc(512, 0xee);
  boot.writeUInt16LE(0xaa55, 510);
  return boot;
}

test("GRUB's code is before the table and points to its second part", () => {
  const table: Segment[] = [
    { offset: 0, length: 1024, source: Buffer.alloc(1024, 0x11) },
    { offset: 4096, length: 1, source: Buffer.of(2) },
  ];
  const core = Buffer.alloc(2000, 0x33);
  const [first, second, third] = biosBoot(bootImage(), core, LAYOUT, table);
  const code = Buffer.from(first?.source as Uint8Array);
  assert.equal(code.length, 1024);
  assert.equal(code.readBigUInt64LE(0x5c), 2048n);
  assert.equal(code.readUInt16LE(0x66), 0x9090);
  assert.ok(code.subarray(0, 0x5c).every((byte) => byte === 0xee));
  // The signature, the protective entry and all that follows are the table's.
  assert.ok(code.subarray(440).every((byte) => byte === 0x11));
  assert.deepEqual(second, table[1]);
  assert.equal(third?.offset, MIB);
  assert.equal(Buffer.from(third?.source as Uint8Array).readBigUInt64LE(500), 2049n);
  assert.ok(
    core.every((byte) => byte === 0x33),
    'the image that was given is unchanged',
  );
});

test('an oversized core image and invalid code are refused', () => {
  assert.throws(() => biosBoot(bootImage(), Buffer.alloc(MIB + 1), LAYOUT, []), /core.img does not fit/);
  assert.doesNotThrow(() => biosBoot(bootImage(), Buffer.alloc(MIB), LAYOUT, []));
  assert.throws(() => biosBoot(Buffer.alloc(512), Buffer.alloc(512), LAYOUT, []), /boot.img is not GRUB's/);
  assert.throws(() => biosBoot(Buffer.alloc(100), Buffer.alloc(512), LAYOUT, []), /boot.img is not GRUB's/);
});

const MENU = grubMenu({ title: 'Cluster-OS (debian-13)', kernelLinks: '/', console: 'serial' });
const STUB = GRUB_STUB;

test("GRUB's menu and the stub that leads to it are as reviewed", async () => {
  await matchesGolden(new URL('goldens/grub-menu.golden', import.meta.url), MENU);
  await matchesGolden(new URL('goldens/grub-stub.golden', import.meta.url), STUB);
});

test('GRUB accepts both', needs('grub-script-check'), () => {
  for (const text of [MENU, STUB]) output(['grub-script-check'], { input: text });
});

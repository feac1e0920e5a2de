import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Disk } from '../../base/media/disks.ts';
import { differences } from './chosen-disk.ts';

const identity = { number: '8:16', sequence: '21', size: 8_000_000_000 };
const chosen: Disk = {
  name: 'sdb',
  path: '/dev/sdb',
  size: 8_000_000_000,
  logicalSector: 512,
  physicalSector: 512,
  model: 'ACME',
  serial: 'S1',
  wwn: '0x5000',
  identity,
  number: '8:16',
  transport: 'sata',
  removable: false,
  readOnly: false,
  uses: [],
  contents: [],
  labels: [],
  members: ['sdb'],
  otherPaths: [],
};

test('an unchanged disk has no differences', () => {
  assert.deepEqual(differences(chosen, { ...chosen }, { identity }), []);
  const full = { ...chosen, contents: ['b', 'a'] };
  assert.deepEqual(differences(full, { ...full, contents: ['a', 'b'] }, { identity }), []);
});

for (const [what, now, opened, told] of [
  ['serial', { serial: 'S2' }, {}, 'its serial changed from S1 to S2'],
  ['serial that is gone', { serial: undefined }, {}, 'its serial changed from S1 to none'],
  ['WWN', { wwn: '0x6000' }, {}, 'its WWN changed from 0x5000 to 0x6000'],
  ['model', { model: 'OTHER' }, {}, 'its model changed from ACME to OTHER'],
  ['size', {}, { size: 4_000_000_000 }, 'its size changed from 8000000000 bytes to 4000000000 bytes'],
  ['sector', { logicalSector: 4096 }, {}, 'its sector changed from 512 bytes to 4096 bytes'],
  ['disk sequence', {}, { sequence: '22' }, 'its sequence number changed from 21 to 22'],
  ['device number', {}, { number: '8:32' }, 'its device number changed from 8:16 to 8:32'],
  ['contents', { contents: ['a file system'] }, {}, 'its contents changed from nothing to a file system'],
] as const) {
  test(`a disk with another ${what} than the chosen one is detected`, () => {
    const found = differences(chosen, { ...chosen, ...now }, { identity: { ...identity, ...opened } });
    assert.deepEqual(found, [told]);
  });
}

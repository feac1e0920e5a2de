import assert from 'node:assert/strict';
import { test } from 'node:test';
import { matchesGolden } from '../../../qemu/golden.ts';
import { type Disk, parseLsblk, withLook } from '../../base/media/disks.ts';
import { meterLine } from '../../base/media/progress.ts';
import { chooseDisk } from './choose.ts';
import { answer, begin, type Dialogue, type Situation } from './dialogue.ts';
import { doneScreen } from './screens.ts';
import { installSchema } from './settings.ts';

const DISKS = parseLsblk(
  JSON.stringify({
    blockdevices: [
      {
        name: 'nvme0n1',
        type: 'disk',
        size: 1.92e12,
        model: 'SAMSUNG MZVL21T0',
        serial: 'S676NX0R',
        tran: 'nvme',
      },
      {
        name: 'sda',
        type: 'disk',
        size: 480e9,
        model: 'INTEL SSDSC2KB48',
        serial: 'PHYF1234',
        tran: 'sata',
        children: [
          { name: 'sda1', type: 'part', size: 1e9, fstype: 'vfat', label: 'EFI' },
          { name: 'sda2', type: 'part', size: 4e11, fstype: 'LVM2_member' },
        ],
      },
      { name: 'sdb', type: 'disk', size: 4e9, model: 'Old Stick', tran: 'usb', rm: true },
      { name: 'sdc', type: 'disk', size: 16e9, model: 'Ultra Fit', serial: '4C53', tran: 'usb', rm: true },
    ],
  }),
).map((disk) =>
  disk.name === 'sda' ? withLook(disk, { signatures: ['gpt'], unfinished: false, unknownData: true }) : disk,
);

function situationOf(disks: readonly Disk[], said: unknown = {}): Situation {
  const settings = installSchema.parse(said);
  const surroundings = { smallest: 7.6e9, medium: ['sdc'] };
  return {
    choice: chooseDisk(disks, settings, surroundings),
    settings,
    surroundings,
    name: 'Cluster-OS (debian-13)',
  };
}

/** What one would see, with what was typed. */
function transcript(situation: Situation, ...typed: string[]): string {
  let now: Dialogue = begin(situation);
  let text = '';
  for (const line of [...typed, undefined]) {
    if ('show' in now) text += now.show.map((shown) => `${shown}\n`).join('');
    if (!('ask' in now) || line === undefined) break;
    text += `${now.ask}${line}\n`;
    now = answer(situation, now, line);
  }
  const end = now.at === 'go' ? `go ${now.disk.path}` : now.at;
  return `${text}[${end}]\n`;
}

test('the console shows the disks and the chosen one, and asks', async () => {
  await matchesGolden(
    new URL('goldens/chosen.golden', import.meta.url),
    transcript(situationOf(DISKS), 'ja', 'yes'),
  );
});

test('without a suitable disk, the console says why, and allows a choice by typed serial', async () => {
  const situation = situationOf(DISKS.slice(1));
  const shown = transcript(situation, '9', '2', '3', '1', 'yes', '', 'PHYF1234', 'PHYF1234');
  await matchesGolden(new URL('goldens/refused.golden', import.meta.url), shown);
});

test('an unattended installation shows its choice, and asks nothing', async () => {
  const situation = situationOf(DISKS, { unattended: true, disk: { path: '/dev/sda' }, wipe: 'PHYF1234' });
  await matchesGolden(new URL('goldens/unattended.golden', import.meta.url), transcript(situation));
  assert.equal(begin(situationOf(DISKS.slice(1), { unattended: true })).at, 'leave');
});

test('the final message lists what came from the seed, and what to do next', async () => {
  const [disk] = DISKS;
  assert.ok(disk);
  const meter = { title: 'Writing', total: 1.2e9, done: 5.04e8, startMs: 0, nowMs: 5140 };
  const lines = [
    meterLine({ ...meter, done: 0, nowMs: 10 }),
    meterLine(meter),
    meterLine({ ...meter, done: 1.2e9 }),
    meterLine({ ...meter, total: 1e12 }),
    '',
    ...doneScreen(disk, { taken: ['cluster.key', 'node.yaml'], refused: [] }, 'reboot'),
    '',
    ...doneScreen(disk, { taken: [], refused: [] }, 'poweroff'),
  ];
  await matchesGolden(new URL('goldens/done.golden', import.meta.url), `${lines.join('\n')}\n`);
});

test('r looks again and q leaves, at every question', () => {
  for (const situation of [situationOf(DISKS), situationOf([])]) {
    assert.equal(answer(situation, begin(situation), 'r').at, 'rescan');
    assert.equal(answer(situation, begin(situation), ' Quit ').at, 'leave');
  }
});

test('the medium cannot be chosen manually', () => {
  const nameless = DISKS.map((disk) => ({ ...disk, serial: undefined }));
  const situation = situationOf(nameless.slice(1));
  for (const typed of ['3', 'sdc', '/dev/sdc']) {
    assert.equal(answer(situation, begin(situation), typed).at, 'pick', typed);
  }
});

test('no line is wider than a console, and none controls it', () => {
  const wild = DISKS.map((disk) => ({
    ...disk,
    model: '\x1b[2J\u0007evil'.repeat(9),
    contents: ['x y '.repeat(90)],
  }));
  const text = transcript(situationOf(wild, { wipe: 'all' }), '1', 'no');
  assert.ok(!/[^\x20-\x7e\n]/.test(text));
  assert.deepEqual(
    text.split('\n').filter((line) => line.length > 100),
    [],
  );
});

const USED = DISKS[1] as Disk;

test('a disk with data and no serial that can be typed is erased for its name, not for a yes', () => {
  for (const serial of [undefined, '\u00ff\u0001']) {
    const situation = situationOf([{ ...USED, serial }]);
    assert.match(transcript(situation, '1', 'yes'), /name of the disk \(\/dev\/sda\).*\[confirm\]\n$/s);
    for (const word of ['sda', '/dev/sda'])
      assert.match(transcript(situation, '1', word), /\[go \/dev\/sda\]/);
  }
  assert.match(transcript(situationOf([{ ...USED, serial: undefined }], { wipe: 'all' }), 'YES'), /\[go /);
});

test('a serial that two disks have chooses neither, and their numbers do', () => {
  const situation = situationOf([USED, { ...USED, name: 'sdd', path: '/dev/sdd' }]);
  assert.match(transcript(situation, 'phyf1234'), /Several disks.*\n {2}1 .*sda.*\n {2}2 .*sdd.*\n\[pick\]/);
  assert.match(transcript(situation, '2', 'PHYF1234'), /\[go \/dev\/sdd\]/);
});

test('a number means that line of the table, also when it is the serial of an earlier disk', () => {
  const situation = situationOf([
    { ...USED, serial: '2' },
    { ...USED, name: 'sdd', path: '/dev/sdd' },
  ]);
  assert.match(transcript(situation, '2'), /will be installed to \/dev\/sdd/);
});

test('a serial that is too long for its column is shown whole below it', () => {
  const serial = 'drive-scsi0-0-0-0-of-some-hypervisor';
  assert.ok(transcript(situationOf([{ ...USED, serial }])).includes(serial));
});

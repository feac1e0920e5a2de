import assert from 'node:assert/strict';
import { test } from 'node:test';
import { KEPT_FOLDERS } from '../../../../image-layers/base/state.ts';
import { embeddedScript } from '../../../base/host.ts';
import { parseLsblk } from '../../../base/media/disks.ts';
import { chooseDisk } from '../choose.ts';
import { answer, begin } from '../dialogue.ts';
import { installSchema, parseInstallSettings } from '../settings.ts';

const children = ['bios-boot', 'esp', 'root'].map((name) => ({ name, type: 'part', partlabel: name }));
const OLD = { name: 'sda', type: 'disk', size: 5e11, serial: 'S1', children };
const EMPTY = { name: 'sdb', type: 'disk', size: 5e11, serial: 'S2' };

function outcome(blockdevices: object[], said: object, ...typed: string[]): string {
  const settings = installSchema.parse(said);
  const surroundings = { smallest: 8e9, medium: [] };
  const choice = chooseDisk(parseLsblk(JSON.stringify({ blockdevices })), settings, surroundings);
  const situation = { choice, settings, surroundings, name: 'lab' };
  const now = typed.reduce((before, line) => answer(situation, before, line), begin(situation));
  return now.at === 'go' ? `${now.keeps ? 'keeps' : 'erases'} ${now.disk.name}` : now.at;
}

test('take_over uses the only matching disk with one root, and never another', () => {
  const said = { unattended: true, take_over: true, wipe: 'all' };
  const two = [OLD, { ...EMPTY, children }];
  assert.equal(outcome([OLD, EMPTY], said), 'keeps sda');
  assert.equal(outcome(two, { ...said, disk: { serial: 'S2' } }), 'keeps sdb');
  for (const disks of [two, [EMPTY], [{ ...OLD, size: 4e9 }, EMPTY]])
    assert.equal(outcome(disks, said), 'leave');
  assert.equal(outcome([OLD], { ...said, take_over: false }), 'erases sda');
});

test('at the console, keep takes a disk over, and its serial erases it after the warning', () => {
  assert.equal(outcome([OLD], {}, '1', 'keep'), 'keeps sda');
  assert.equal(outcome([OLD], {}, '1', 'S1'), 'erases sda');
  assert.equal(outcome([OLD], { take_over: true }, 'S1'), 'confirm');
  assert.equal(outcome([OLD], { take_over: true }, '', '1', 'S1'), 'erases sda');
  assert.equal(outcome([EMPTY], {}, 'keep'), 'confirm');
});

test('take_over without a value is a mistake, since wipe would apply', () => {
  assert.match(
    JSON.stringify(parseInstallSettings('f', 'wipe: all\ntake_over:\n')),
    /take_over: expected a value/,
  );
});

test('a takeover fills the folders that the image mounts', () => {
  const script = embeddedScript('node/installer/take-over/file-systems.sh');
  assert.deepEqual(/^places='(.*)'$/m.exec(script)?.[1]?.split(' '), KEPT_FOLDERS);
});

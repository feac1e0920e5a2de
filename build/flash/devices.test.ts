import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Disk, parseLsblk } from '../../agent/base/media/disks.ts';
import { assertFlashable, assertMayWipe, deviceTable, proposed, refusals, twinWarning } from './devices.ts';

function disksOf(...devices: Record<string, unknown>[]): Disk[] {
  const blockdevices = devices.map((it) => ({ type: 'disk', size: 16e9, ...it }));
  return parseLsblk(JSON.stringify({ blockdevices }), { loops: true });
}

const stick = { name: 'sdb', tran: 'usb', model: 'Ultra Fit', serial: '4C53', rm: true };
const system = {
  name: 'sda',
  tran: 'sata',
  serial: 'SYS',
  size: 500e9,
  children: [{ name: 'sda1', type: 'part', size: 1, mountpoints: ['/'] }],
};

test('sticks can be flashed, built-in disks only by serial, mounted ones never', () => {
  const inner = { name: 'nvme0n1', serial: 'N1' };
  const mounted = {
    ...stick,
    children: [{ name: 'sdb1', type: 'part', size: 1, mountpoints: ['/media/x'] }],
  };
  const said = (device: Record<string, unknown>, rules = {}) => {
    const [disk] = disksOf(device);
    assert.ok(disk);
    return refusals(disk, rules).join('; ');
  };
  assert.equal(said(stick), '');
  assert.equal(said(inner), 'it is not removable (nvme)');
  assert.equal(said(inner, { forceSerial: 'N1' }), '');
  assert.equal(said(inner, { forceSerial: 'N2' }), 'it is not removable (nvme)');
  assert.equal(said({ name: 'vda' }, { forceSerial: undefined }), 'it is not removable (virtio)');
  assert.equal(said(mounted), 'sdb1 is mounted at /media/x');
  assert.equal(said(system, { forceSerial: 'SYS' }), 'this system runs from it; sda1 is mounted at /');
  assert.match(said({ ...stick, ro: true }), /read-only/);
  assert.match(said({ name: 'loop1', type: 'loop' }), /not removable/);
  assert.equal(said({ name: 'loop1', type: 'loop' }, { allowLoop: true }), '');
});

test('every refusal has a fix', () => {
  const disks = disksOf(system, stick, { name: 'nvme0n1', serial: 'N1' });
  assert.equal(assertFlashable(disks, '/dev/sdb', {}).name, 'sdb');
  assert.throws(() => assertFlashable(disks, '/dev/nvme0n1', {}), { fix: /--force-serial N1$/ });
  assert.throws(() => assertFlashable(disks, '/dev/sda', { forceSerial: 'SYS' }), {
    fix: 'use another device',
  });
  const mounted = { ...stick, mountpoints: ['/media/x'] };
  assert.throws(() => assertFlashable(disksOf(mounted), '/dev/sdb', {}), { fix: /^unmount it first/ });
  assert.throws(() => assertFlashable(disks, '/dev/sda1', {}), {
    message: /partition of \/dev\/sda;/,
    fix: 'use /dev/sda',
  });
  assert.throws(() => assertFlashable(disks, '/dev/sdx', {}), {
    code: 'flash.device',
    evidence: /Ultra Fit/,
  });
});

test('the table shows model, size and serial', () => {
  assert.equal(
    deviceTable(disksOf(stick), {}),
    'DEVICE    SIZE   MODEL      SERIAL  BY\n/dev/sdb  16.0 GB  Ultra Fit  4C53    usb  can be flashed'.replace(
      'SIZE   ',
      'SIZE     ',
    ),
  );
});

const tank = {
  name: 'sda',
  tran: 'usb',
  serial: 'NA0001',
  size: 4e12,
  children: [{ name: 'sda1', type: 'part', size: 4e12, fstype: 'zfs_member', label: 'tank' }],
};

test('a soldered eMMC is built in, and a card in a reader is removable', () => {
  const boot = { name: 'mmcblk0boot0', ro: true };
  const [emmc] = disksOf({ name: 'mmcblk0', hotplug: true }, boot);
  const [card] = disksOf({ name: 'mmcblk0', tran: 'mmc', hotplug: false, rm: false });
  const [inPc] = disksOf({ name: 'sda', tran: 'sas', hotplug: true });
  assert.deepEqual(
    [emmc, card, inPc].map((disk) => disk?.removable),
    [false, true, false],
  );
});

test('an empty or small stick is suggested, never a large disk with data', () => {
  assert.equal(proposed(disksOf(tank, stick))?.path, '/dev/sdb');
  assert.equal(proposed(disksOf(tank)), undefined);
  const used = { ...stick, name: 'sdc', size: 8e9, fstype: 'vfat' };
  assert.equal(proposed(disksOf(used, stick))?.path, '/dev/sdb');
  assert.equal(proposed(disksOf(tank, used))?.path, '/dev/sdc');
});

test('a device with data is erased only with its serial, never with --yes', () => {
  const [full, empty] = disksOf(tank, stick);
  assert.ok(full && empty);
  assertMayWipe(empty, { yes: true });
  assertMayWipe(full, { wipe: 'NA0001' });
  for (const rules of [{}, { yes: true }, { wipe: '4C53' }, { wipe: '/dev/sda' }])
    assert.throws(() => assertMayWipe(full, rules), { code: 'flash.data', fix: /--wipe NA0001$/ });
  assert.match(deviceTable([full], {}), /zfs_member "tank".*only with --wipe NA0001/);
});

test('a serial is accepted as printed on labels, and shown with shell quotes', () => {
  const [disk] = disksOf({ ...stick, serial: 'ab 12', fstype: 'ext4' });
  assert.ok(disk);
  assert.throws(() => assertMayWipe(disk, { wipe: 'other' }), { fix: /--wipe 'ab 12'$/ });
  assertMayWipe(disk, { wipe: ' AB 12' });
  const [inner] = disksOf({ name: 'nvme0n1', serial: 's3z8nx0k' });
  assert.ok(inner);
  assert.deepEqual(refusals(inner, { forceSerial: 'S3Z8NX0K' }), []);
  const [nameless] = disksOf({ ...stick, serial: undefined, fstype: 'ext4' });
  assert.ok(nameless);
  assertMayWipe(nameless, { wipe: 'sdb' });
  assert.throws(() => assertMayWipe(nameless, { wipe: 'sdc' }), { code: 'flash.data' });
});

test('the error for a path that is not a disk says what it is, with a fix', () => {
  const said = (device: string, kind: string) => {
    try {
      assertFlashable(disksOf(stick), device, {}, kind);
    } catch (error) {
      const { message, fix } = error as { message: string; fix: string };
      return `${message}; ${fix}`;
    }
    return '';
  };
  assert.match(said('/dev/sdx', 'nothing'), /no such device; choose one of the devices above/);
  assert.match(said('/dev/mapper/vg0-root', 'block'), /a volume, a loop device/);
  assert.match(said('/dev/loop3', 'block'), /--allow-loop$/);
  assert.match(said('/tmp/x.img', 'file'), /it is a file; pass the device first/);
  assert.match(said('/dev/null', 'character'), /not a disk of this machine; choose one/);
});

test('of two sticks with one serial, a path names one with a warning, and a link by id neither', () => {
  const disks = disksOf(stick, { ...stick, name: 'sdc' }, system);
  const [own, one] = disks;
  assert.ok(own && one);
  assert.match(twinWarning(disks, one, '/dev/sdb') ?? '', /same serial as \/dev\/sdc/);
  assert.throws(() => twinWarning(disks, one, '/dev/disk/by-id/usb-Ultra_Fit_4C53-0:0'), /matches several/);
  assert.equal(twinWarning(disks, own, '/dev/disk/by-id/ata-SYS'), undefined);
});

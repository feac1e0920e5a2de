import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parse } from 'yaml';
import { OperatorError } from '../../errors.ts';
import { checkInventory } from '../inventory.ts';
import type { Machine } from '../machine.ts';
import { follow } from './follow.ts';
import { untilOneIsDown } from './one-down.ts';
import { planInstall, settingsToRetry, type Wish } from './plan.ts';

const KEY = `ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI${'B'.repeat(43)}`;
const part = { offset: 0, length: 125e6 };
const WISH: Wish = {
  disc: {
    file: { path: 'a.iso', sha256: 'a', bytes: 5e8 },
    parts: { kernel: part, live: part, system: part, initrd: part },
    smallestDisk: 8e9,
  },
  seed: { clusterName: 'lab', user: 'admin', authorizedKeys: [], timezone: 'UTC', network: 'dhcp', join: [] },
  meshRange: '10.42.0.0/16',
  reinstall: false,
};
const MACHINE: Machine = {
  name: 'a.lab',
  host: 'a.lab',
  port: 22,
  labels: {},
  disk: { path: '/dev/sda' },
  wipe: 'all',
};
const disks = (...all: object[]) =>
  JSON.stringify({
    blockdevices: all.map((more) => ({
      name: 'sda',
      type: 'disk',
      size: 5e11,
      fstype: 'ext4',
      mountpoint: '/',
      ...more,
    })),
  });
const links = (dynamic: boolean) =>
  JSON.stringify([
    {
      ifname: 'eno1',
      link_type: 'ether',
      address: '52:54:00:12:34:56',
      mtu: 1500,
      addr_info: [{ local: '192.168.1.10', prefixlen: 24, scope: 'global', dynamic }],
    },
  ]);
const route = (dev: string, gateway = '192.168.1.1') => JSON.stringify([{ dst: 'default', gateway, dev }]);
const SERVER = {
  ...{ hostname: 'Old.lab', arch: 'x86_64', init: 'systemd', kexec: '0', perl: 'perl', port: 'LISTEN' },
  ...{ memory: 'MemAvailable: 4000000 kB', hostkey: KEY, keys: KEY, devices: disks({ serial: 'S1' }) },
  ...{
    links: links(false),
    routes4: route('eno1'),
    resolvers: 'nameserver 127.0.0.53\nnameserver 192.168.1.2',
  },
};
const said = (facts: object) =>
  Object.entries(facts)
    .map(([name, text]) => `\x1e${name}\n${text}\n`)
    .join('');
const plan = (facts = {}, machine = {}, wish = {}) =>
  planInstall(said({ ...SERVER, ...facts }), { ...MACHINE, ...machine }, { ...WISH, ...wish });

test('the seed has the name, keys and fixed address of the machine, and its disk by serial', () => {
  const seed = Object.fromEntries(
    plan()
      .handover.seed.slice(1)
      .map(({ path, text }) => [path, parse(text)]),
  );
  assert.equal(seed['user-data'].hostname, 'old');
  assert.deepEqual(seed['user-data'].users[0].ssh_authorized_keys, [KEY]);
  const { addresses, nameservers, routes } = seed['network-config'].ethernets.lan0;
  assert.deepEqual(
    [addresses, nameservers.addresses, routes[0].via],
    [['192.168.1.10/24'], ['192.168.1.2'], '192.168.1.1'],
  );
  assert.deepEqual(seed['clusteros/install.yaml'], { unattended: true, disk: { serial: 'S1' }, wipe: 'all' });
});

test('a gateway outside of the network of the machine is kept, as on-link', () => {
  const { seed } = plan({ routes4: route('eno1', '172.16.0.1') }).handover;
  const { lan0 } = parse(seed.find(({ path }) => path === 'network-config')?.text ?? '').ethernets;
  assert.deepEqual(lan0.routes, [{ to: '0.0.0.0/0', via: '172.16.0.1', metric: 0, 'on-link': true }]);
});

test('seed.network may name a bond and name servers, but no address for all machines', () => {
  const withBond = (keys: object) => {
    const network = {
      version: 2,
      ethernets: { eno1: {} },
      bonds: { bond0: { interfaces: ['eno1'], ...keys } },
    };
    return plan({}, {}, { seed: { ...WISH.seed, network } });
  };
  assert.ok(withBond({ dhcp4: true, nameservers: { addresses: ['192.168.1.2'] } }).leased);
  assert.throws(() => withBond({ addresses: ['192.168.1.9/24'] }), /the same addresses/);
});

test('a leased address is fixed for the installer only', () => {
  const { leased, handover } = plan({ links: links(true) });
  assert.ok(leased);
  assert.match(handover.networks.join(), /^Address=192\.168\.1\.10\/24$/m);
});

test('a card with a lease keeps DHCP beside one with a fixed address', () => {
  const second = links(true).replace('eno1', 'eno2').replace(':56', ':57').replace('.1.10', '.2.10');
  const { seed } = plan({
    links: JSON.stringify([links(false), second].flatMap((it) => JSON.parse(it))),
  }).handover;
  const { lan0, lan1 } = parse(seed.find(({ path }) => path === 'network-config')?.text ?? '').ethernets;
  assert.deepEqual([lan0.dhcp4, lan1.dhcp4], [false, true]);
});

test('a machine that would not come back, or would lose data without leave, is refused', () => {
  const refusals = [
    [{ agent: 'node-agent' }, /already a node/],
    [{ memory: 'MemAvailable: 900000 kB' }, /of free memory/],
    [{ lockdown: '[integrity]' }, /lockdown/],
    [{ kexec: '1' }, /disabled/],
    [{ keys: '' }, /nobody could log in/],
    [{ hostkey: '' }, /host key/],
    [{ port: '' }, /port 22/],
    [{ routes4: route('bond0') }, /bond0/],
    [{ links: 'Option "-json" is unknown' }, /too old/],
    [{ devices: disks({}, { name: 'sr0', type: 'rom', label: 'cidata' }) }, /CIDATA/],
    [{ devices: disks({}, { name: 'sdb' }) }, /no unique serial/],
  ] as const;
  for (const [facts, reason] of refusals) assert.throws(() => plan(facts), reason);
  assert.throws(() => plan({}, { wipe: 'S2' }), { code: 'install.disk' });
  assert.throws(() => settingsToRetry(MACHINE), { code: 'install.disk' });
  assert.throws(() => settingsToRetry({ ...MACHINE, disk: {} }), { code: 'install.disk' });
  assert.throws(() => settingsToRetry({ ...MACHINE, wipe: ['S1', 'S2'] }), { code: 'install.disk' });
  assert.throws(() => settingsToRetry({ ...MACHINE, disk: undefined, wipe: 'S1' }), { code: 'install.disk' });
  assert.match(settingsToRetry({ ...MACHINE, disk: { serial: 'S1' } }), /"wipe":"all"/);
  assert.equal(plan({ agent: 'node-agent' }, {}, { reinstall: true }).disk.serial, 'S1');
});

test('a machine has the disk rule of its group, and an empty rule is a mistake', () => {
  const read = (machine: string) => checkInventory(Buffer.from(`disk: {size: 1TB}\nmachines: [${machine}]`));
  assert.match(JSON.stringify(read('{host: a, wipe: 0123}')), /"disk":\{"size":"1TB"\},"wipe":"0123"/);
  assert.match(JSON.stringify(read('{host: a, wipe: all, disk: {serial: }}')), /found an empty value/);
});

test('a machine that stays silent is given up, and another host key is never awaited', async () => {
  const following = (code: string) => {
    const fail = () => Promise.reject(new OperatorError({ code, message: code }));
    return follow(
      { run: fail, send: fail, inOneLogin: fail },
      { logins: [MACHINE, MACHINE], mark: 'a', waitMs: -1 },
      () => {},
    );
  };
  await assert.rejects(following('ssh.unreachable'), { code: 'install.lost', fix: /a stick or a disc/ });
  await assert.rejects(following('ssh.host-key'), { code: 'ssh.host-key' });
});

test('a serial that two disks have, in any case of letters, is not handed to the installer', () => {
  const twins = (wwn?: string) => ({
    devices: disks({ serial: 'ab', wwn }, { name: 'sdb', serial: 'AB', size: 4e11 }),
  });
  assert.throws(() => plan(twins()), /no unique serial/);
  const { seed } = plan(twins('0x51')).handover;
  assert.match(seed.at(-1)?.text ?? '', /"disk":\{"serial":"0x51"\}/);
});

test('the advice for a used disk without a serial is wipe: all in the inventory', () => {
  assert.throws(() => plan({ devices: disks({}) }, { wipe: undefined }), {
    fix: /in the inventory, wipe: all$/,
  });
});

test('a takeover sends no key and no leave to wipe, and refuses a full disk beforehand', () => {
  const children = ['bios-boot', 'esp', 'root'].map((name) => ({ name, type: 'part', partlabel: name }));
  const node = {
    agent: '/usr/local/bin/node-agent',
    devices: disks({ serial: 'S1', children }, { name: 'sr0', type: 'rom', label: 'CIDATA' }),
    usage: '1000 500000000 400000000 9000 8000',
    replaced: '1000000000\t/usr',
  };
  const wish = { takeOver: true };
  const { handover, mark } = plan(node, {}, wish);
  assert.deepEqual(
    handover.seed.map(({ text }) => parse(text)),
    [null, { unattended: true, disk: { serial: 'S1' }, take_over: true }],
  );
  assert.notEqual(mark, plan().mark);
  assert.deepEqual(parse(settingsToRetry(MACHINE, true)), {
    unattended: true,
    disk: MACHINE.disk,
    take_over: true,
  });
  assert.throws(() => plan(node), { fix: /--take-over/ });
  assert.throws(() => plan({}, {}, wish), /no disk to take over/);
  assert.throws(
    () => plan({ ...node, usage: '1000 500000000 200500000 9000 8000' }, {}, wish),
    /keeping 299 GB requires 311 GB free on the old root, which has 200 GB/,
  );
});

test('takeovers continue after a refusal, and stop after a node that is down', async () => {
  const guarded = untilOneIsDown();
  const failing = (code: string) => () => Promise.reject(new OperatorError({ code, message: code }));
  await assert.rejects(guarded('a', failing('install.room')), /install.room/);
  await assert.rejects(guarded('b', failing('install.lost')), /install.lost/);
  await assert.rejects(guarded('c', assert.fail), /b has not come back/);
});

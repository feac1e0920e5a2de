import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readEnvironment } from '../../base/config/environment.ts';
import { settingsSchema } from '../../base/config/settings.ts';
import { steadyBootedAt } from './booted-at.ts';
import { type MeshTime, poolOf, renderSources, serversOfNetwork } from './sources.ts';

const VOTER: MeshTime = {
  address: '10.42.0.2',
  range: '10.42.0.0/16',
  voters: ['10.42.0.3', '10.42.0.2', '10.42.0.1'],
  agrees: true,
};

function linesOf(more: Partial<Parameters<typeof renderSources>[0]>): string[] {
  const usual = { named: [], offered: [], pool: 'pool.example', mesh: undefined };
  return renderSources({ ...usual, version: 'chronyd (chrony) version 4.6.1 (+NTP)', ...more })
    .split('\n')
    .slice(1, -1);
}

test('servers from DHCP come before the public ones, and named servers replace both', () => {
  assert.deepEqual(linesOf({ offered: ['192.0.2.1', '192.0.2.1'] }), [
    'server 192.0.2.1 iburst trust prefer',
    'pool pool.example iburst trust',
  ]);
  assert.deepEqual(linesOf({ offered: ['192.0.2.1'], named: ['ntp.lab'] }), [
    'server ntp.lab iburst trust prefer',
  ]);
});

test('a voter asks the other voters, and serves its own clock on its mesh address', () => {
  assert.deepEqual(linesOf({ mesh: VOTER }).slice(1), [
    'server 10.42.0.1 iburst minpoll 4 maxpoll 6',
    'server 10.42.0.3 iburst minpoll 4 maxpoll 6',
    'bindaddress 10.42.0.2',
    'allow 10.42.0.0/16',
    'local stratum 13 orphan',
  ]);
});

test('a voter with another time is no orphan, and a client serves nobody', () => {
  assert.equal(linesOf({ mesh: { ...VOTER, agrees: false } }).at(-1), 'allow 10.42.0.0/16');
  const client = linesOf({ mesh: { ...VOTER, address: '10.42.0.9' } });
  assert.deepEqual(
    client.map((line) => line.split(' ')[0]),
    ['pool', 'server', 'server', 'server'],
  );
});

test('an orphan serves at once also with the releases of chrony that would wait', () => {
  const waits = (release: string) =>
    linesOf({ mesh: VOTER, version: `chronyd (chrony) version ${release} (+NTP)` })
      .at(-1)
      ?.endsWith(' waitunsynced 0');
  const releases = ['4.3', '4.5', '4.7', '4.10', '5.0'];
  assert.deepEqual(releases.map(waits), [false, false, true, true, true]);
});

test("only addresses and names are taken from networkd's state", () => {
  const state = 'DNS=192.0.2.53\nNTP=ntp.lab 192.0.2.1 2001:db8::1 -x a#b 1.2.3.400\nDOMAINS=lab\n';
  assert.deepEqual(serversOfNetwork(state), ['192.0.2.1', '2001:db8::1', 'ntp.lab']);
  assert.deepEqual(serversOfNetwork('OPER_STATE=off\n'), []);
});

test('each distribution asks its own public servers', () => {
  assert.equal(poolOf('NAME="Ubuntu"\nID=ubuntu\nID_LIKE=debian\n'), 'ntp.ubuntu.com');
  assert.equal(poolOf('ID=debian\n'), '2.debian.pool.ntp.org');
});

test('time.servers takes hosts, also from the environment, and no options of chrony', () => {
  const { raw } = readEnvironment({ CLUSTEROS_TIME_SERVERS: 'ntp.lab, 192.0.2.1' });
  assert.deepEqual(settingsSchema.parse(raw).time.servers, ['ntp.lab', '192.0.2.1']);
  for (const wrong of ['', 'ntp.lab iburst', 'ntp.lab\n', 'a\nallow all', 'ntp.lab:123', '192.0.2']) {
    assert.equal(settingsSchema.safeParse({ time: { servers: [wrong] } }).success, false, wrong);
  }
});

test('the time of the boot on a card changes by a step, and not by rounding', () => {
  assert.equal(steadyBootedAt(undefined, 5_000_400), 5_000);
  assert.equal(steadyBootedAt(5_000, 5_000_600), 5_000);
  assert.equal(steadyBootedAt(5_000, 1_400_000), 1_400);
});

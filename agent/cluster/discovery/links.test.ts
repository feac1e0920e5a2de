import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Interface, withoutLabels } from '../../base/host/links.ts';
import { lanLinks } from './links.ts';

function named(name: string, stacked = false, address = '192.168.1.2'): Interface {
  const family = address.includes(':') ? 'IPv6' : 'IPv4';
  return {
    name,
    index: 2,
    mac: '',
    internal: false,
    multicast: true,
    stacked,
    addresses: [{ family, address, prefix: 24 }],
  };
}

test('bonds, VLANs and bridges lead to a LAN, also with names that begin like a tunnel', () => {
  const lans = [
    named('bond0.7', true),
    named('vnet-storage', true),
    named('br-lan'),
    named('green'),
    named('site'),
  ];
  const others = [named('gre0'), named('sit1'), named('vnet3'), named('bond0', true, 'fe80::1')];
  assert.deepEqual(
    lanLinks([...lans, ...others], 'wg0').map(({ name }) => name),
    lans.map(({ name }) => name),
  );
});

test('an address with a label belongs to its interface', () => {
  assert.deepEqual(
    [...withoutLabels({ eth0: [1], 'eth0:backup': [2], eth1: [3] })],
    [
      ['eth0', [1, 2]],
      ['eth1', [3]],
    ],
  );
});

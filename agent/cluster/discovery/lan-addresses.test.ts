import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Link, LinkAddress } from '../engine/resources.ts';
import { lackingIPv4, placesOf } from './lan-addresses.ts';

const IPV4: LinkAddress = { family: 'IPv4', address: '10.0.0.1', prefix: 24, broadcast: '10.0.0.255' };
const IPV6: LinkAddress = { family: 'IPv6', address: 'fd00::1', prefix: 64 };

function link(name: string, addresses: readonly LinkAddress[]): Link {
  return { name, index: 1, mac: '', multicast: true, addresses };
}

const at = (links: readonly Link[], lacking: ReadonlyMap<string, number>, nowMs: number) =>
  placesOf(links, lacking, nowMs).map(({ address }) => address);

test('a link speaks from each of its IPv4 networks, and not by IPv6', () => {
  const second = { ...IPV4, address: '10.0.1.1' };
  const links = [link('eth0', [IPV6, IPV4, second]), link('eth1', [{ ...IPV4, address: '10.0.2.1' }])];
  const lacking = lackingIPv4(links, new Map(), 0);
  assert.deepEqual(at(links, lacking, 60_000), ['10.0.0.1', '10.0.1.1', '10.0.2.1']);
});

test('IPv6 is used once DHCP had 15 seconds to give an IPv4 address', () => {
  const links = [link('eth0', [IPV6, { ...IPV6, address: 'fd00::2' }])];
  let lacking = lackingIPv4(links, new Map(), 1_000);
  lacking = lackingIPv4(links, lacking, 10_000);
  assert.deepEqual(at(links, lacking, 15_999), []);
  assert.deepEqual(at(links, lacking, 16_000), ['fd00::1']);
  // DHCP has answered, and its address is lost again: the time starts again.
  lacking = lackingIPv4([link('eth0', [IPV4, IPV6])], lacking, 20_000);
  lacking = lackingIPv4(links, lacking, 21_000);
  assert.deepEqual(at(links, lacking, 35_999), []);
});

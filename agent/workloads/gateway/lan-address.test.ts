import assert from 'node:assert/strict';
import { test } from 'node:test';
import { settingsSchema } from '../../base/config/settings.ts';
import { lanLinks } from '../../cluster/discovery/links.ts';
import { linkFor } from './lan-address.ts';

const OWN = { family: 'IPv4', address: '192.168.1.7', prefix: 24 } as const;
const SHARED = { family: 'IPv4', address: '192.168.1.50', prefix: 32 } as const;
const ETH0 = { name: 'eth0', index: 2, mac: '', internal: false, multicast: true, addresses: [OWN, SHARED] };

test('the address of the cluster must be one that a machine of the LAN can have', () => {
  const links = lanLinks([ETH0], 'wg0', SHARED.address);
  assert.equal(linkFor(SHARED.address, links), 'eth0');
  assert.throws(() => linkFor(OWN.address, links), /belongs to this node/);
  assert.throws(() => linkFor('192.168.2.50', links), /outside the networks/);
  for (const edge of ['192.168.1.0', '192.168.1.255'])
    assert.throws(() => linkFor(edge, links), /first or last/);
  for (const address of ['192.168.1.50/24', 'fe80::1%eth0', 'lab', '1.2.3.4 dev lo'])
    assert.ok(!settingsSchema.safeParse({ expose: { address } }).success, address);
});

test('a node whose own address is set as that of the cluster keeps its link', () => {
  assert.equal(lanLinks([{ ...ETH0, addresses: [OWN] }], 'wg0', OWN.address).length, 1);
});

test('an IPv6 address is known in any spelling, also beside a lease of DHCPv6', () => {
  const own = { family: 'IPv6', address: 'fd00::7', prefix: 128 } as const;
  const addresses = [own, { ...own, address: 'fd00::50' }];
  const links = lanLinks([{ ...ETH0, addresses }], 'wg0', 'FD00:0::0050');
  assert.equal(linkFor('FD00:0::0050', links), 'eth0');
  assert.throws(() => linkFor('fd00:0::7', links), /belongs to this node/);
  assert.throws(() => linkFor('fd01::50', links), /outside the networks/);
});

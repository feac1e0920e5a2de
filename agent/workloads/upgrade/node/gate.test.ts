import assert from 'node:assert/strict';
import { test } from 'node:test';
import { addressFacts } from './gate.ts';

test('the gate expects fixed addresses as they are, and any address from DHCP', () => {
  const link = (ifname, local, more) => ({
    ifname,
    addr_info: [{ family: 'inet', local, scope: 'global', ...more }],
  });
  const links = [
    link('eth0', '192.168.1.7'),
    link('eth1', '10.0.0.9', { dynamic: true }),
    link('eth2', '169.254.1.1', { scope: 'link' }),
    link('wg0', '10.42.0.1'),
  ];
  assert.deepEqual(
    addressFacts(JSON.stringify(links), ['eth1'], '10.0.0.9'),
    [],
    "the cluster's LAN address",
  );
  assert.deepEqual(addressFacts(JSON.stringify(links), ['eth0', 'eth1', 'eth2']), [
    'the address 192.168.1.7',
    'an address from DHCP',
  ]);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readNetworkConfig } from './network-config.ts';

const read = (text: string) => readNetworkConfig(Buffer.from(text));

test('a file with network:, merge keys and an unquoted MAC address is taken as it is meant', () => {
  const text = `network:
  version: 2
  ethernets:
    a: &all {dhcp4: yes, activation-mode: off, nameservers: {search: [no]}}
    b: {<<: {mtu: 9000}, match: {macaddress: 52:54:00:12:34:56}}
`;
  const a = { dhcp4: true, 'activation-mode': 'off', nameservers: { search: ['no'] } };
  const b = { mtu: 9000, match: { macaddress: '52:54:00:12:34:56' } };
  assert.deepEqual(read(text), { netplan: { version: 2, ethernets: { a, b } }, mistakes: [] });
});

test('files that configure nothing have no mistakes', () => {
  for (const text of ['', '# none\n', 'version: 2\nethernets: {}\n', 'network: {config: disabled}\n'])
    assert.deepEqual(read(text), { netplan: { version: 2 }, mistakes: [] }, text);
});

test('an unknown key is named with its line, and left for netplan to judge', () => {
  assert.deepEqual(read('version: 2\nethernets:\n  e: {dhpc4: true}\n'), {
    netplan: { version: 2, ethernets: { e: { dhpc4: true } } },
    mistakes: ['network-config:3:7: ethernets.e.dhpc4: unknown key; did you mean dhcp4?'],
  });
});

test('what netplan would accept without applying it is refused', () => {
  const texts = [
    'bridges: {b: {openvswitch: {}}}',
    'version: 3\nethernets: {e: {}}',
    'ethernets: [e]',
    'a: [',
  ];
  for (const text of texts) {
    const { netplan, mistakes } = read(text);
    assert.equal(netplan, undefined, text);
    assert.match(mistakes.join(), /^network-config:\d+:\d+: /);
  }
});

test('version 1 keeps its addresses, routes and name servers, also on a bond with a VLAN', () => {
  const text = `version: 1
config:
  - type: physical
    name: eth0
    mac_address: 52:54:00:12:34:56
    subnets:
      - {type: static, address: 192.168.1.5, netmask: 255.255.254.0, gateway: 192.168.0.1}
      - {type: ipv6_slaac}
  - {type: physical, name: eth1, mtu: 9000}
  - {type: bond, name: bond0, bond_interfaces: [eth1], params: {bond-mode: 802.3ad, bond_miimon: 100}}
  - type: vlan
    name: bond0.7
    vlan_link: bond0
    vlan_id: 7
    subnets: [{type: static, address: 172.16.7.2/24, dns_nameservers: 172.16.7.1}]
  - {type: route, destination: 172.17.0.0/16, gateway: 172.16.7.1, metric: 3}
  - {type: nameserver, address: [192.168.0.53], search: [lab.example]}
`;
  const eth0 = {
    ...{ match: { macaddress: '52:54:00:12:34:56' }, 'set-name': 'eth0', 'accept-ra': true },
    ...{ addresses: ['192.168.1.5/23'], routes: [{ to: 'default', via: '192.168.0.1' }] },
    nameservers: { addresses: ['192.168.0.53'], search: ['lab.example'] },
  };
  const vlan = {
    ...{ id: 7, link: 'bond0', addresses: ['172.16.7.2/24'], nameservers: { addresses: ['172.16.7.1'] } },
    routes: [{ to: '172.17.0.0/16', via: '172.16.7.1', metric: 3 }],
  };
  assert.deepEqual(read(text), {
    netplan: {
      version: 2,
      ethernets: { eth0, eth1: { mtu: 9000 } },
      bonds: {
        bond0: { interfaces: ['eth1'], parameters: { mode: '802.3ad', 'mii-monitor-interval': 100 } },
      },
      vlans: { 'bond0.7': vlan },
    },
    mistakes: [],
  });
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkDefinition } from '../build/definition/load.ts';
import { describe, dotted } from './mistakes.ts';
import { networkMistakes, networkSchema } from './network-config.ts';

const said = (network: unknown) =>
  networkMistakes(network)
    .map((it) => describe('', dotted(it.path), it))
    .join('\n');
const one = (it: unknown, name = 'ens3') => said({ version: 2, ethernets: { [name]: it } });

/** The network of a definition, whose first line is line 4; or its mistakes. */
function defined(network: string, top = 'name: lab'): unknown {
  const checked = checkDefinition(
    Buffer.from(`${top}\nseed:\n  network:\n${network.replace(/^/gm, '    ')}\n`),
  );
  if (!('mistakes' in checked)) return checked.settings.seed.network;
  return checked.mistakes.map((it) => describe(String(it.place.line), '', it)).join('\n');
}

const RACK = `renderer: NetworkManager
ethernets:
  eno1: {dhcp4: no, mtu: "9000"}
  eno2: {}
bonds:
  bond0:
    interfaces: [eno1, eno2]
    parameters: {mode: 802.3ad, mii-monitor-interval: 100}
vlans:
  vlan7: {id: 7, link: bond0}
bridges:
  br0:
    interfaces: [vlan7]
    addresses: [192.168.7.2/24]
    routes: [{to: default, via: 192.168.8.1, on-link: Yes}]`;

test('bonds, VLANs and bridges are taken with or without network:, and with yes and no', () => {
  const expected = {
    version: 2,
    renderer: 'networkd',
    ethernets: { eno1: { dhcp4: false, mtu: 9000 }, eno2: {} },
    bonds: {
      bond0: { interfaces: ['eno1', 'eno2'], parameters: { mode: '802.3ad', 'mii-monitor-interval': 100 } },
    },
    vlans: { vlan7: { id: 7, link: 'bond0' } },
    bridges: {
      br0: {
        interfaces: ['vlan7'],
        addresses: ['192.168.7.2/24'],
        routes: [{ to: 'default', via: '192.168.8.1', 'on-link': true }],
      },
    },
  };
  assert.deepEqual(defined(RACK), expected);
  assert.deepEqual(defined(`network:\n${RACK.replace(/^/gm, '  ')}`), expected);
  assert.deepEqual(networkSchema.parse(expected), expected);
});

test('a network of plain interfaces keeps its bytes, from which the instance id of a seed follows', () => {
  const lan = {
    ...{ match: { macaddress: '52:54:00:12:34:56' }, 'set-name': 'lan0', dhcp4: true, dhcp6: false },
    'dhcp4-overrides': { 'use-dns': false, 'use-domains': 'route', hostname: 'a', 'route-metric': 10 },
    ...{ 'accept-ra': false, addresses: ['192.168.1.5/24', 'fd00::5/64'], gateway4: '192.168.1.1' },
    nameservers: { addresses: ['192.168.1.1'], search: ['lab.example'] },
    ...{ routes: [{ to: '::/0', via: 'fe80::1', metric: 5 }], mtu: 9000, optional: true },
  };
  const network = { version: 2, renderer: 'networkd', ethernets: { lan } };
  assert.equal(JSON.stringify(networkSchema.parse(network)), JSON.stringify(network));
});

test('overrides for DHCPv4 also count for DHCPv6, as netplan demands', () => {
  const overrides = { 'use-dns': false };
  const e = { dhcp4: true, dhcp6: true, 'dhcp4-overrides': overrides };
  assert.deepEqual(networkSchema.parse({ ethernets: { e } }).ethernets, {
    e: { ...e, 'dhcp6-overrides': overrides },
  });
});

test("a tunnel named wg0 leaves that name to the mesh, and the mesh's other name is refused", () => {
  const tunnel = (name: string) =>
    `tunnels: {${name}: {mode: wireguard, key: /etc/key}}\nvrfs: {red: {table: 5, interfaces: [${name}]}}`;
  assert.deepEqual(defined(tunnel('wg0')), {
    version: 2,
    tunnels: { 'wg0-seed': { mode: 'wireguard', key: '/etc/key' } },
    vrfs: { red: { table: 5, interfaces: ['wg0-seed'] } },
  });
  assert.match(String(defined(tunnel('wg7'), 'node: {mesh: {interface: wg7}}')), /^4: .*node.mesh.interface/);
});

test('what needs a program that the image lacks is refused by name', () => {
  assert.match(said({ openvswitch: {} }), /^openvswitch: not supported: it needs Open vSwitch/);
  assert.match(said({ bridges: { br0: { openvswitch: {} } } }), /^bridges.br0.openvswitch: .*Open vSwitch/);
  assert.match(said({ network: { modems: { m: {} } } }), /^network.modems: .*ModemManager/);
  assert.match(said({ 'nm-devices': {} }), /NetworkManager/);
  assert.match(one({ networkmanager: { passthrough: { a: 'b' } } }), /passthrough: .*NetworkManager/);
  assert.match(
    said({ wifis: { wl0: { 'access-points': { a: { mode: 'ap' } } } } }),
    /ap needs NetworkManager/,
  );
});

test('misspelt keys and wrong values are refused with their line', () => {
  const changed = (from: string, to: string) => String(defined(RACK.replace(from, to)));
  assert.equal(changed('addresses', 'adresses'), '17: unknown key; did you mean addresses?');
  assert.match(changed('mii-monitor', 'mi-monitor'), /^11: unknown key; did you mean mii-monitor-interval/);
  assert.match(changed('dhcp4: no', 'dhcp4: never'), /^6: expected true or false/);
  assert.match(changed('id: 7', 'id: 4095'), /^13: expected a whole number from 0 to 4094/);
  assert.match(changed('.2/24', '.2'), /^17: expected an address with its prefix/);
  assert.match(changed('link: bond0', 'link: bond1'), /^13: expected an interface of this file.*bond0\?$/);
  assert.match(changed('  eno2: {}\n', ''), /^9: .*add eno2: \{\} to ethernets/);
  assert.match(changed('[vlan7]', '[eno1]'), /^16: expected another interface: it belongs to bond0/);
  assert.match(changed(', on-link: Yes', ''), /^18: .*or a route with on-link: true$/);
  assert.match(changed('id: 7, ', ''), /^13: expected the key id$/);
  assert.match(one({ 'set-name': 'lan0' }), /expected match/);
  assert.match(one({}, 'a name'), /expected the name of an interface/);
  assert.match(said({ version: 2, network: {} }), /^version: expected it below network:/);
});

test('a password is taken as it is written, and no mistake repeats one', () => {
  const wifi = (point: string) => defined(`wifis: {wl0: {dhcp4: yes, access-points: {lab: ${point}}}}`);
  assert.match(JSON.stringify(wifi('{password: 00123456}')), /"password":"00123456"/);
  assert.equal(wifi('{password: short}'), '4: expected 8 to 63 characters, or 64 hexadecimal digits');
  assert.equal(wifi('swordfish'), '4: expected a map');
});

test("what Debian 12's netplan lacks is refused for that base only", () => {
  const network =
    'dummy-devices: {dm0: {}}\nethernets: {e: {routes: [{to: 10.1.0.0/16, advertised-mss: 1400}]}}';
  assert.match(String(defined(network, 'base: debian-12')), /^4: .*0\.106.*\n5: .*0\.106/);
  assert.equal(typeof defined(network, 'base: debian-13'), 'object');
  assert.equal(typeof defined(RACK, 'base: debian-12'), 'object');
});

test('an address or route inside a range of the mesh, or of k3s with that layer, is refused', () => {
  const lan = (address: string) => `ethernets: {e: {addresses: [${address}]}}`;
  assert.match(
    String(defined(lan('10.42.0.9/13'))),
    /^4: 10.42.0.9\/13 overlaps the mesh range 10.42.0.0\/16; set/,
  );
  assert.match(
    String(defined('ethernets: {e: {routes: [{to: 10.42.7.0/24}]}}')),
    /^4: 10.42.7.0\/24 overlaps/,
  );
  assert.equal(typeof defined(lan('10.40.0.9/13')), 'object');
  assert.equal(typeof defined('ethernets: {e: {routes: [{to: 10.0.0.0/8}]}}'), 'object');
  assert.equal(typeof defined(lan('10.42.0.9/13'), 'node: {mesh: {range: 172.20.0.0/16}}'), 'object');
  assert.equal(typeof defined(lan('10.43.0.9/24')), 'object');
  assert.match(String(defined(lan('10.43.0.9/24'), 'layers: {k3s: true}')), /Kubernetes service range/);
});

test('a dotted netmask beside a gateway is one mistake, with its line', () => {
  const address = 'ethernets:\n  eth1:\n    addresses: [172.19.1.34/255.255.255.0]\n    gateway4: 172.19.1.1';
  assert.match(String(defined(address)), /^6\b[^\n]*with its prefix[^\n]*$/);
  const route = {
    addresses: ['172.19.1.34/24'],
    routes: [{ to: '0.0.0.0/0.0.0.0', via: '172.19.1.1' }, { to: '10.1.0.0/255.255.0.0' }],
  };
  assert.match(one(route), /routes\[0\]\.to/);
});

test('the name of a Wi-Fi network is taken as it is written', () => {
  const network = defined('wifis: {wl0: {access-points: {007: {}, 2.40: {}, 0x1F: {}, True: {}, 7: {}}}}');
  assert.deepEqual(Object.keys(network.wifis.wl0['access-points']), ['7', '007', '2.40', '0x1F', 'True']);
});

test('a default route without a gateway must name its IP version', () => {
  const routed = (to: string) => one({ addresses: ['192.168.1.5/24'], routes: [{ to }] });
  assert.match(routed('default'), /expected via, or to: 0\.0\.0\.0\/0/);
  assert.equal(routed('0.0.0.0/0'), '');
});

/** `seed.network` against the rest of the definition, as it is written. Pure. */
import { DEFAULT_SETTINGS } from '../../agent/base/config/settings.ts';
import { K3S_RANGES } from '../../agent/workloads/k3s/ranges.ts';
import { type Mistake, valueAt } from '../../settings/mistakes.ts';
import { addressesOf, type Device, devicesOf, listOf, mapOf } from '../../settings/netplan-devices.ts';
import { meshRange, overlapped } from '../../settings/ranges.ts';

const TOP = ['seed', 'network'];

export function seedNetworkMistakes(document: unknown): Mistake[] {
  const base = valueAt(document, ['base', 'name']) ?? valueAt(document, ['base']);
  return devicesOf(valueAt(document, TOP)).flatMap((device) =>
    [
      ...overlapMistakes(device, document),
      ...nameMistakes(device, document),
      ...(base === 'debian-12' ? tooNewMistakes(device) : []),
    ].map(({ path, text }) => ({ path: [...TOP, ...device.path, ...path], text })),
  );
}

function overlapMistakes(device: Device, document: unknown): Mistake[] {
  const mesh = meshRange(String(valueAt(document, ['node', 'mesh', 'range']) ?? DEFAULT_SETTINGS.mesh.range));
  const ranges = [
    { ...mesh, fix: 'set node.mesh.range to a private range that no LAN or route uses' },
    ...(valueAt(document, ['layers', 'k3s']) === true ? K3S_RANGES : []),
  ];
  const used = [
    ...addressesOf(device).map((network, index) => ({ path: ['addresses', index], network })),
    ...listOf(device.keys.routes).flatMap((route, index) => {
      const { to, type = 'unicast' } = mapOf(route);
      return type === 'unicast' ? [{ path: ['routes', index, 'to'], network: String(to) }] : [];
    }),
  ];
  return used.flatMap(({ path, network }) => {
    // A wider network, such as 10.0.0.0/8, works for all other hosts: the node reports it.
    const found = overlapped(network.replace(/\/.*/, ''), ranges);
    return found === undefined
      ? []
      : [{ path, text: `${network} overlaps ${found.name} ${found.range}; ${found.fix}` }];
  });
}

/** wg0 gets another name: settings/netplan-translation.ts. */
function nameMistakes({ id, keys }: Device, document: unknown): Mistake[] {
  const name = keys['set-name'] ?? id;
  const isTaken = name !== 'wg0' && name === valueAt(document, ['node', 'mesh', 'interface']);
  return isTaken ? [{ path: [], text: 'this name is already used by node.mesh.interface' }] : [];
}

/** What came after netplan 0.106. */
const NEW_KINDS = ['dummy-devices', 'virtual-ethernets'];
const NEW_KEYS = ['hairpin', 'port-mac-learning', 'ra-overrides', 'advertised-mss'];
const NEW_WORDS: Readonly<Record<string, readonly unknown[]>> = {
  'key-management': ['sae', 'psk-sha256', 'eap-sha256', 'eap-suite-b-192'],
  method: ['leap', 'pwd'],
  macaddress: ['permanent', 'random'],
};
const OF_OLD_VRF = ['interfaces', 'table', 'routes', 'routing-policy', 'renderer'];

function tooNewMistakes({ kind, keys }: Device): Mistake[] {
  const ofVrf = kind === 'vrfs' ? Object.keys(keys).filter((key) => !OF_OLD_VRF.includes(key)) : [];
  const paths = NEW_KINDS.includes(kind) ? [[]] : [...newIn(keys), ...ofVrf.map((key) => [key])];
  return paths.map((path) => ({
    path,
    text: 'not supported by netplan 0.106 in Debian 12; use base: debian-13',
  }));
}

function newIn(value: unknown): PropertyKey[][] {
  const entries = Array.isArray(value) ? [...value.entries()] : Object.entries(mapOf(value));
  return entries.flatMap(([key, inner]) =>
    NEW_KEYS.includes(String(key)) || (Object.hasOwn(NEW_WORDS, key) && NEW_WORDS[key]?.includes(inner))
      ? [[key]]
      : newIn(inner).map((path) => [key, ...path]),
  );
}

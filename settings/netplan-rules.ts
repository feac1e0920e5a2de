/** What netplan or systemd-networkd would refuse although each single key and value is right. Pure. */
import { bitsOf, sameNetwork } from './ip-address.ts';
import { type Mistake, nearestWord, valueAt } from './mistakes.ts';
import { addressesOf, type Device, devicesOf, listOf, mapOf, topOf } from './netplan-devices.ts';

const REQUIRED: Readonly<Record<string, readonly string[]>> = {
  vlans: ['id', 'link'],
  tunnels: ['mode'],
  vrfs: ['table'],
  wifis: ['access-points'],
  'virtual-ethernets': ['peer'],
};

/** @param config has passed the schema of the keys. No text repeats a value that may be secret. */
export function ruleMistakes(config: unknown): Mistake[] {
  const devices = devicesOf(config);
  const beside =
    topOf(config).length === 0 ? [] : Object.keys(mapOf(config)).filter((it) => it !== 'network');
  return [
    ...beside.map((key) => ({ path: [key], text: 'expected it below network:' })),
    ...devices.flatMap((device) =>
      [
        ...missingKeys(device),
        ...referenceMistakes(device, devices),
        ...gatewayMistakes(device),
        ...wifiMistakes(device),
        ...tunnelMistakes(device),
      ].map((mistake) => ({ ...mistake, path: [...device.path, ...mistake.path] })),
    ),
  ];
}

function missingKeys({ kind, id, keys }: Device): Mistake[] {
  const mistakes: Mistake[] = (REQUIRED[kind] ?? [])
    .filter((key) => keys[key] === undefined)
    .map((key) => ({ path: [], text: `expected the key ${key}` }));
  if (keys['set-name'] !== undefined && keys.match === undefined)
    mistakes.push({ path: ['set-name'], text: 'expected match: {macaddress: ...} with it' });
  if (id.length > 15 && keys.match === undefined)
    mistakes.push({ path: [], text: 'expected the name of an interface, 15 characters at most, or match:' });
  if (keys['ipv6-address-token'] !== undefined && keys['ipv6-address-generation'] !== undefined)
    mistakes.push({ path: ['ipv6-address-token'], text: 'expected it or ipv6-address-generation, not both' });
  for (const [index, { to, via, from }] of listOf(keys.routes).map(mapOf).entries())
    if (to === 'default' && via === undefined && from === undefined)
      mistakes.push({ path: ['routes', index], text: 'expected via, or to: 0.0.0.0/0 without a gateway' });
  for (const [index, rule] of listOf(keys['routing-policy']).entries())
    if (mapOf(rule).from === undefined && mapOf(rule).to === undefined)
      mistakes.push({ path: ['routing-policy', index], text: 'expected from or to' });
  return mistakes;
}

function referenceMistakes(device: Device, devices: readonly Device[]): Mistake[] {
  const { id, keys } = device;
  const earlier = devices.slice(0, devices.indexOf(device));
  const others = devices.filter((it) => it !== device).map((it) => it.id);
  const members = listOf(keys.interfaces);
  const named = (path: PropertyKey[], among: readonly unknown[], text: string): Mistake[] => {
    const name = valueAt(keys, path);
    if (typeof name !== 'string' || among.includes(name)) return [];
    const nearest = nearestWord(name, among.map(String));
    return [{ path, text: `${text}${nearest === undefined ? '' : `; did you mean ${nearest}?`}` }];
  };
  const defined = (...path: PropertyKey[]) =>
    named(
      path,
      others,
      `expected an interface of this file: add ${String(valueAt(keys, path))}: {} to ethernets`,
    );
  const twin = earlier.find((it) => it.id === id);
  return [
    ...(twin === undefined ? [] : [{ path: [], text: `expected another name: ${twin.kind} has it too` }]),
    ...defined('link'),
    ...named(['peer'], others, 'expected another interface of virtual-ethernets'),
    ...named(['parameters', 'primary'], members, 'expected one of the interfaces of this bond'),
    ...members.flatMap((member, index) => {
      const master = earlier.find((it) => listOf(it.keys.interfaces).includes(member));
      if (master === undefined) return defined('interfaces', index);
      return [
        { path: ['interfaces', index], text: `expected another interface: it belongs to ${master.id}` },
      ];
    }),
  ];
}

/** The kernel refuses a route whose gateway is on no network of the interface. */
function gatewayMistakes(device: Device): Mistake[] {
  const { keys } = device;
  const routes = listOf(keys.routes).map(mapOf);
  const direct = routes.filter(({ via }) => via === undefined).map(({ to }) => String(to));
  const networks = [...addressesOf(device), ...direct];
  // A VRF has the networks of its members.
  const isUnknown =
    device.kind === 'vrfs' ||
    keys.dhcp4 === true ||
    keys.dhcp6 === true ||
    // Such an address is a mistake of its own.
    addressesOf(device).some((it) => !/\/\d+$/.test(it));
  const reaches = (via: unknown) =>
    typeof via !== 'string' || via.includes(':') || isUnknown || networks.some((it) => holds(it, via));
  const text = 'expected an address in a network of this interface, or a route with on-link: true';
  return [
    ...(reaches(keys.gateway4) ? [] : [{ path: ['gateway4'], text }]),
    ...routes.flatMap(({ to, via, ...route }, index): Mistake[] => {
      const path = ['routes', index, 'via'];
      if (typeof via === 'string' && to !== 'default' && bitsOf(via) !== bitsOf(String(to)))
        return [{ path, text: 'expected an address of the same IP version as to' }];
      return route['on-link'] === true || reaches(via) ? [] : [{ path, text }];
    }),
  ];
}

/** @param network `192.168.1.10/24`, or one address */
export function holds(network: string, address: string): boolean {
  const [first = '', bits = bitsOf(first)] = network.split('/');
  return sameNetwork(address, first, Number(bits));
}

function wifiMistakes({ kind, keys }: Device): Mistake[] {
  if (kind !== 'wifis' || keys['access-points'] === undefined) return [];
  const points = Object.entries(mapOf(keys['access-points']));
  const mistakes: Mistake[] = [];
  if (points.length === 0)
    mistakes.push({ path: ['access-points'], text: 'expected a network; an open one is NAME: {}' });
  if (keys.match !== undefined)
    mistakes.push({
      path: ['match'],
      text: "expected the interface's name instead: it needs NetworkManager",
    });
  for (const [name, point] of points) {
    const path = ['access-points', name];
    if (valueAt(point, ['mode']) === 'ap')
      mistakes.push({ path: [...path, 'mode'], text: 'expected another mode: ap needs NetworkManager' });
    const isShared = valueAt(point, ['auth', 'key-management']) === 'psk';
    const at = isShared ? ['auth', 'password'] : ['password'];
    const password = valueAt(point, at);
    if (typeof password === 'string' && !/^(.{8,63}|[0-9a-fA-F]{64})$/.test(password))
      mistakes.push({
        path: [...path, ...at],
        text: 'expected 8 to 63 characters, or 64 hexadecimal digits',
      });
  }
  return mistakes;
}

function tunnelMistakes({ kind, keys }: Device): Mistake[] {
  if (kind !== 'tunnels' || keys.mode === undefined) return [];
  if (keys.mode !== 'wireguard') {
    const key = keys.mode === 'vxlan' ? 'id' : 'remote';
    return keys[key] === undefined ? [{ path: [], text: `expected the key ${key}` }] : [];
  }
  const own = keys.keys === undefined ? 'key' : 'keys';
  const paths = [
    typeof keys[own] === 'object' ? [own, 'private'] : [own],
    ...listOf(keys.peers).map((_, index) => ['peers', index, 'keys', 'public']),
  ];
  return paths
    .filter((path) => !/^(\/.+|[A-Za-z0-9+/]{43}=)$/.test(String(valueAt(keys, path))))
    .map((path) => ({ path, text: 'expected a WireGuard key, in base64 or as an absolute path' }));
}

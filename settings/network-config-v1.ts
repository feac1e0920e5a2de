/**
 * cloud-init's network-config of version 1, which Proxmox and MAAS write, as version 2. cloud-init's own converter
 * cannot be used: 25.1 writes its result into /etc/netplan, whatever folder it is given. Pure.
 */
import { bitsOf, parseIp } from './ip-address.ts';
import { type Mistake, nearestWord } from './mistakes.ts';
import { addressesOf, type Keys, listOf, mapOf } from './netplan-devices.ts';
import { holds } from './netplan-rules.ts';
import { unknownKeys } from './unknown-keys.ts';

const LINK = ['type', 'id', 'name', 'mac_address', 'mtu', 'accept-ra', 'keep_configuration', 'subnets'];
const ROUTE = ['type', 'id', 'destination', 'network', 'netmask', 'prefix', 'gateway', 'metric'];
const SUBNET = [
  ...['type', 'control', 'address', 'netmask', 'prefix', 'broadcast', 'gateway', 'metric'],
  ...['dns_nameservers', 'dns_search', 'routes', 'ipv4', 'ipv6'],
];

const TYPES: ReadonlyMap<unknown, { readonly kind?: string; readonly keys: readonly string[] }> = new Map([
  ['physical', { kind: 'ethernets', keys: [...LINK, 'wakeonlan'] }],
  ['bond', { kind: 'bonds', keys: [...LINK, 'bond_interfaces', 'params'] }],
  ['bridge', { kind: 'bridges', keys: [...LINK, 'bridge_interfaces', 'params'] }],
  ['vlan', { kind: 'vlans', keys: [...LINK, 'vlan_link', 'vlan_id'] }],
  ['loopback', { keys: LINK }],
  ['nameserver', { keys: ['type', 'address', 'search', 'interface'] }],
  ['route', { keys: ROUTE }],
]);

const SUBNET_TYPES: ReadonlyMap<unknown, Keys> = new Map<unknown, Keys>([
  ...['dhcp', 'dhcp4'].map((type) => [type, { dhcp4: true }] as const),
  ...['dhcp6', 'ipv6_dhcpv6-stateful', 'ipv6_dhcpv6-stateless'].map(
    (type) => [type, { dhcp6: true }] as const,
  ),
  ['ipv6_slaac', { 'accept-ra': true }],
  ...['static', 'static6', 'manual', 'loopback'].map((type) => [type, {}] as const),
]);

/** Of bonds and bridges, without `bond-` or `bridge_`, and with dashes. */
const PARAMETERS: ReadonlyMap<string, string> = new Map(
  Object.entries({
    ...{ mode: 'mode', primary: 'primary', miimon: 'mii-monitor-interval', 'lacp-rate': 'lacp-rate' },
    ...{ 'xmit-hash-policy': 'transmit-hash-policy', updelay: 'up-delay', downdelay: 'down-delay' },
    ...{ 'min-links': 'min-links', 'ad-select': 'ad-select', 'num-grat-arp': 'gratuitous-arp' },
    ...{ 'arp-interval': 'arp-interval', 'arp-ip-target': 'arp-ip-targets', 'arp-validate': 'arp-validate' },
    ...{ 'fail-over-mac': 'fail-over-mac-policy', 'primary-reselect': 'primary-reselect-policy' },
    ...{ stp: 'stp', fd: 'forward-delay', hello: 'hello-time', maxage: 'max-age', ageing: 'ageing-time' },
    bridgeprio: 'priority',
  }),
);

function parameterFor(key: string): string | undefined {
  return PARAMETERS.get(key.replaceAll('_', '-').replace(/^(bond|bridge)-/, ''));
}

/** What {@link fromVersion1} leaves out. @param path of the list `config` */
export function version1Mistakes(config: unknown, path: readonly PropertyKey[]): Mistake[] {
  if (!Array.isArray(config)) return [{ path, text: 'expected a list' }];
  return config.map(mapOf).flatMap((entry, index): Mistake[] => {
    const at = [...path, index];
    const known = TYPES.get(entry.type)?.keys;
    if (known === undefined) return [unknownType(at, entry, TYPES)];
    const below = listOf(entry.subnets).flatMap((subnet, number) => {
      const place = [...at, 'subnets', number];
      return [
        ...(SUBNET_TYPES.has(mapOf(subnet).type) ? [] : [unknownType(place, mapOf(subnet), SUBNET_TYPES)]),
        ...unknownKeys(place, subnet, SUBNET),
        ...listOf(mapOf(subnet).routes).flatMap((it, n) => unknownKeys([...place, 'routes', n], it, ROUTE)),
      ];
    });
    const parameters = Object.keys(mapOf(entry.params))
      .filter((key) => parameterFor(key) === undefined)
      .map((key) => ({ path: [...at, 'params', key], text: 'not applied in version 1; use version 2' }));
    return [...unknownKeys(at, entry, known), ...parameters, ...below];
  });
}

function unknownType(
  path: readonly PropertyKey[],
  { type }: Keys,
  types: ReadonlyMap<unknown, unknown>,
): Mistake {
  const known = [...types.keys()].map(String);
  const text = `expected one of ${known.join(', ')}`;
  return { path: [...path, 'type'], text, nearest: nearestWord(String(type), known) };
}

/** @param config the list of that name */
export function fromVersion1(config: unknown): Keys {
  const entries = listOf(config).map(mapOf);
  const ofType = (type: string) => entries.filter((entry) => entry.type === type);
  const links = entries.flatMap((entry) => {
    const kind = TYPES.get(entry.type)?.kind;
    return kind === undefined ? [] : [{ kind, entry, keys: addressKeys(entry) }];
  });
  const addressed = links.filter(({ keys }) => keys.dhcp4 ?? keys.dhcp6 ?? keys.addresses);
  const linkTo = ({ gateway }: Keys) =>
    addressed.find((link) => addressesOf(link).some((it) => holds(it, String(gateway)))) ??
    addressed.find(({ keys }) => keys.dhcp4) ??
    addressed[0];
  const sections: Record<string, Keys> = {};
  for (const link of links) {
    const { kind, entry, keys } = link;
    const resolvers = ofType('nameserver').filter((it) => (it.interface ?? entry.name) === entry.name);
    const routes = ofType('route').filter((route) => linkTo(route) === link);
    const shared = addressed.includes(link) ? nameservers(resolvers, 'address', 'search') : undefined;
    const all = present({
      ...linkKeys(entry),
      ...keys,
      routes: [...listOf(keys.routes), ...routes.map(routeOf)],
      nameservers: keys.nameservers ?? shared,
    });
    sections[kind] = { ...sections[kind], [String(entry.name)]: all };
  }
  return { version: 2, ...sections };
}

function linkKeys(entry: Keys): Keys {
  const { name, mac_address: macaddress, mtu, wakeonlan } = entry;
  const common = { mtu, 'accept-ra': entry['accept-ra'], critical: entry.keep_configuration };
  if (entry.type === 'physical')
    return { ...(macaddress ? { match: { macaddress }, 'set-name': name } : {}), ...common, wakeonlan };
  const parameters = Object.entries(mapOf(entry.params)).flatMap(([key, value]) => {
    const parameter = parameterFor(key);
    if (parameter === 'arp-ip-targets') return [[parameter, wordsOf(value)]];
    return parameter === undefined ? [] : [[parameter, value]];
  });
  return {
    ...common,
    macaddress,
    id: entry.vlan_id,
    link: entry.vlan_link,
    interfaces: entry.bond_interfaces ?? entry.bridge_interfaces,
    parameters: Object.fromEntries(parameters),
  };
}

function addressKeys(entry: Keys): Keys {
  const subnets = listOf(entry.subnets).map(mapOf);
  const fixed = subnets.filter(({ type, address }) => String(type).startsWith('static') && address);
  const addresses = fixed.map((subnet) => withPrefix(subnet.address, subnet));
  const gateways = fixed
    .filter(({ gateway }) => gateway)
    .map(({ gateway: via, metric }) => {
      const isNear = String(via).startsWith('fe80:') || addresses.some((it) => holds(it, String(via)));
      return present({ to: 'default', via, metric, 'on-link': isNear ? undefined : true });
    });
  return present({
    ...Object.fromEntries(subnets.flatMap(({ type }) => Object.entries(SUBNET_TYPES.get(type) ?? {}))),
    addresses,
    routes: [...gateways, ...subnets.flatMap(({ routes }) => listOf(routes).map(mapOf).map(routeOf))],
    nameservers: nameservers(subnets, 'dns_nameservers', 'dns_search'),
  });
}

function routeOf(route: Keys): Keys {
  const to = route.destination ?? route.network;
  return present({
    to: to === 'default' ? to : withPrefix(to, route),
    via: route.gateway,
    metric: route.metric,
  });
}

/** Without any, cloud-init takes /24 and /64. */
function withPrefix(address: unknown, { prefix, netmask }: Keys): string {
  const text = String(address);
  const [first = '', own] = text.split('/');
  const mask = String(own ?? prefix ?? netmask ?? (bitsOf(text) === 32 ? 24 : 64));
  const ones = parseIp(mask)?.value.toString(2).replaceAll('0', '').length;
  return `${first}/${ones ?? mask}`;
}

function nameservers(entries: readonly Keys[], addresses: string, search: string): Keys | undefined {
  const all = (key: string) => [...new Set(entries.flatMap((entry) => wordsOf(entry[key])))];
  const found = present({ addresses: all(addresses), search: all(search) });
  return Object.keys(found).length === 0 ? undefined : found;
}

/** A list, or a string of words. */
function wordsOf(value: unknown): readonly unknown[] {
  return typeof value === 'string' ? value.split(/[\s,]+/).filter(Boolean) : listOf(value);
}

/** Without keys that say nothing. */
function present(keys: Keys): Keys {
  const says = (value: unknown) =>
    typeof value === 'object' ? Object.keys(value ?? {}).length > 0 : value !== undefined;
  return Object.fromEntries(Object.entries(keys).filter(([, value]) => says(value)));
}

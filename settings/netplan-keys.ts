/**
 * The keys of netplan 1.2 (netplan(5)), so that a mistake is found with its line before a machine starts. Seeds are
 * written in this order of keys, and their instance id follows from their bytes: add new keys at the end.
 */
import * as z from 'zod';
import { type NetplanValues, netplanValues, someOf, stringThat, wholeNumber } from './netplan-values.ts';

const words = (text: string) => z.enum(text.split(' '));
const each = <Schema>(keys: string, schema: Schema): Record<string, Schema> =>
  Object.fromEntries(keys.split(' ').map((key) => [key, schema]));

/** What may stand below `network:`. */
export function netplanKeys(): z.ZodRawShape {
  const values = netplanValues();
  const { flag, count, text, id, name } = values;
  const common = commonKeys(values);
  const physical = { ...matchKeys(values), ...common, ...cardKeys(values) };
  const auth = authKeys(values);
  const interfaces = z.array(id);
  const devices = (kind: string, key: z.ZodString, shape: z.ZodRawShape) =>
    z.record(key, someOf(shape).meta({ id: `netplan-${kind}` }));
  return {
    version: z.union([z.literal(2), z.literal('2')], 'expected 2'),
    renderer: words('networkd NetworkManager'),
    ethernets: devices('ethernet', id, {
      ...physical,
      auth,
      link: id,
      'virtual-function-count': count,
      'embedded-switch-mode': words('switchdev legacy'),
      'delay-virtual-functions-rebind': flag,
      'infiniband-mode': words('datagram connected'),
    }),
    bonds: devices('bond', name, { interfaces, parameters: bondParameters(values), ...common }),
    vlans: devices('vlan', name, { id: wholeNumber(0, 4094), link: id, ...common }),
    bridges: devices('bridge', name, { interfaces, parameters: bridgeParameters(values), ...common }),
    wifis: devices('wifi', id, {
      ...physical,
      auth,
      'access-points': z.record(text, accessPoint(values, auth)),
      'regulatory-domain': text,
    }),
    tunnels: devices('tunnel', name, { ...tunnelKeys(values), ...common }),
    vrfs: devices('vrf', name, { interfaces, table: count, ...common }),
    'dummy-devices': devices('dummy', name, common),
    'virtual-ethernets': devices('veth', name, { peer: name, ...common }),
    ...each('modems nm-devices openvswitch', z.never()),
  };
}

function commonKeys(values: NetplanValues): z.ZodRawShape {
  const { flag, flagOrRoute, count, text, address, network, addressOrNetwork } = values;
  const overrides = someOf({
    'use-dns': flag,
    'use-domains': flagOrRoute,
    ...each('use-hostname use-ntp send-hostname', flag),
    hostname: text,
    'route-metric': count,
    ...each('use-mtu use-routes', flag),
  }).meta({ id: 'netplan-dhcp-overrides' });
  const options = someOf({ lifetime: z.literal([0, '0', 'forever']), label: text });
  const route = someOf({
    to: values.destination,
    via: address,
    metric: count,
    from: addressOrNetwork,
    'on-link': flag,
    scope: words('global link host'),
    type: words(
      'unicast anycast blackhole broadcast local multicast nat prohibit throw unreachable xresolve',
    ),
    ...each('table mtu congestion-window advertised-receive-window advertised-mss', count),
  }).required({ to: true });
  const rule = someOf({
    ...each('from to', addressOrNetwork),
    ...each('table priority mark', count),
    'type-of-service': wholeNumber(0, 255),
  });
  const isMac = (it: string) => values.mac.safeParse(it).success || it === 'permanent' || it === 'random';
  return {
    ...each('dhcp4 dhcp6', flag),
    ...each('dhcp4-overrides dhcp6-overrides', overrides),
    'accept-ra': flag,
    addresses: z.array(z.union([network, z.record(network, options)])).meta({ id: 'netplan-addresses' }),
    gateway4: values.ipv4,
    gateway6: values.ipv6,
    nameservers: someOf({ addresses: z.array(address), search: z.array(text) }),
    routes: z.array(route).meta({ id: 'netplan-routes' }),
    mtu: wholeNumber(68, 65_536),
    optional: flag,
    'routing-policy': z.array(rule).meta({ id: 'netplan-routing-policy' }),
    macaddress: stringThat(isMac, 'an address such as 52:54:00:12:34:56, permanent or random'),
    'link-local': z.array(words('ipv4 ipv6')),
    'dhcp-identifier': words('duid mac'),
    'ra-overrides': someOf({ 'use-dns': flag, 'use-domains': flagOrRoute, table: count }),
    'ipv6-address-generation': words('eui64 stable-privacy'),
    'ipv6-address-token': values.ipv6,
    'ipv6-mtu': count,
    'optional-addresses': z.array(words('ipv4-ll ipv6-ra dhcp4 dhcp6 static')),
    // As a string first: `off` is false in YAML 1.1, and is then taken as it is written.
    'activation-mode': text.pipe(words('manual off')),
    ...each('critical ignore-carrier ipv6-privacy hairpin port-mac-learning neigh-suppress', flag),
    renderer: words('networkd NetworkManager sriov'),
    networkmanager: profileKeys(values),
    openvswitch: z.never(),
  };
}

/** How NetworkManager would call a connection. */
function profileKeys({ text }: NetplanValues): z.ZodType {
  return someOf({ ...each('name uuid stable-id device', text), passthrough: z.never() });
}

function matchKeys({ mac, text, name }: NetplanValues): z.ZodRawShape {
  return {
    match: someOf({ macaddress: mac, name: text, driver: z.union([text, z.array(text)]) }),
    'set-name': name,
  };
}

function cardKeys({ flag }: NetplanValues): z.ZodRawShape {
  const offloads = [
    ...['receive-checksum', 'transmit-checksum', 'tcp-segmentation', 'tcp6-segmentation'],
    ...['generic-segmentation', 'generic-receive', 'large-receive'],
  ];
  return {
    ...each('wakeonlan emit-lldp', flag),
    wakeonwlan: z.array(
      words(
        'default any disconnect magic_pkt gtk_rekey_failure eap_identity_req four_way_handshake rfkill_release tcp',
      ),
    ),
    ...each(offloads.map((it) => `${it}-offload`).join(' '), flag),
  };
}

function authKeys({ text }: NetplanValues): z.ZodType {
  return someOf({
    'key-management': words('none psk psk-sha256 eap eap-sha256 eap-suite-b-192 sae 802.1x'),
    method: words('tls peap ttls leap pwd'),
    ...each('identity anonymous-identity password phase2-auth', text),
    ...each('ca-certificate client-certificate client-key client-key-password', text),
  }).meta({ id: 'netplan-auth' });
}

function accessPoint(values: NetplanValues, auth: z.ZodType): z.ZodType {
  return someOf({
    password: values.text,
    auth,
    mode: words('infrastructure adhoc ap'),
    bssid: values.mac,
    band: words('5GHz 5G 2.4GHz 2.4G'),
    channel: values.count,
    hidden: values.flag,
    networkmanager: profileKeys(values),
  });
}

function bondParameters({ flag, count, duration, id, ipv4 }: NetplanValues): z.ZodType {
  return someOf({
    mode: words('balance-rr active-backup balance-xor broadcast 802.3ad balance-tlb balance-alb'),
    primary: id,
    'lacp-rate': words('slow fast'),
    'transmit-hash-policy': words('layer2 layer3+4 layer2+3 encap2+3 encap3+4'),
    'ad-select': words('stable bandwidth count'),
    'arp-ip-targets': z.array(ipv4),
    'arp-validate': words('none active backup all'),
    'arp-all-targets': words('any all'),
    'fail-over-mac-policy': words('none active follow'),
    'primary-reselect-policy': words('always better failure'),
    ...each('mii-monitor-interval arp-interval up-delay down-delay learn-packet-interval', duration),
    ...each('all-members-active all-slaves-active', flag),
    // netplan still takes its old spelling, gratuitious-arp.
    ...each(
      'min-links gratuitous-arp gratuitious-arp packets-per-member packets-per-slave resend-igmp',
      count,
    ),
  });
}

function bridgeParameters({ flag, count, duration, id }: NetplanValues): z.ZodType {
  return someOf({
    stp: flag,
    priority: wholeNumber(0, 65_535),
    'port-priority': z.record(id, wholeNumber(0, 63)),
    'path-cost': z.record(id, count),
    ...each('ageing-time aging-time forward-delay hello-time max-age', duration),
  });
}

function tunnelKeys({ flag, count, text, id, address, addressOrNetwork }: NetplanValues): z.ZodRawShape {
  const port = wholeNumber(0, 65_535);
  const keys = someOf({ ...each('input output private', text), 'private-key-flags': z.never() });
  const peer = someOf({
    keys: someOf(each('public shared', text)),
    'allowed-ips': z.array(addressOrNetwork),
    endpoint: text,
    keepalive: port,
  });
  return {
    mode: words('sit gre ip6gre ipip ipip6 ip6ip6 vti vti6 gretap ip6gretap vxlan wireguard'),
    ...each('local remote', address),
    ttl: wholeNumber(0, 255),
    ...each('key keys', z.union([text, keys])),
    port: z.union([port, z.literal('auto')], 'expected a port'),
    peers: z.array(peer),
    link: id,
    id: wholeNumber(1, 2 ** 24 - 1),
    ...each('mark ageing aging limit type-of-service flow-label', count),
    ...each('do-not-fragment short-circuit arp-proxy mac-learning', flag),
    notifications: z.array(words('l2-miss l3-miss')),
    checksums: z.array(words('udp zero-udp6-tx zero-udp6-rx remote-tx remote-rx')),
    extensions: z.array(words('group-policy generic-protocol')),
    'port-range': z.array(port).length(2),
  };
}

import { formatIPv4, parseNetwork } from '../../../settings/ipv4.ts';
import type { Port } from '../../base/config/ports.ts';
import type { Settings } from '../../base/config/settings.ts';
import type { Fabric } from './fabric.ts';
import { parseRange, serviceBlockStart } from './range.ts';

export const TABLE_NAME = 'clusteros';
export const TABLE = `inet ${TABLE_NAME}`;
/** k3s connects its pods by it. */
const PODS = 'cni0';

/** Neither root, nor a system user, nor a `DynamicUser=` of systemd, nor nobody; see systemd's "Users, Groups, UIDs". */
const ORDINARY_USERS = '{ 1000-61183, 65536-4294967294 }';

/**
 * The rules of a node. In comes what one of the ports is for, from the LAN or only through the mesh: a member of the
 * cluster is a machine that may be stolen, and its users are not all friends. Out goes everything, but ordinary users, jobs
 * and pods do not reach what the agents of other nodes say to each other. One table of our own, so that other tables stay as
 * they are; nothing else is forwarded differently.
 *
 * The text replaces the table in one transaction: `add` makes `delete` succeed when there is none. See nft(8). Pure.
 *
 * @param fabric absent while this node has no address there
 */
export function renderFirewall(
  { mesh, firewall, fabric: trusted }: Pick<Settings, 'mesh' | 'firewall' | 'fabric'>,
  ports: readonly Port[],
  fabric?: Fabric,
): string {
  const fromMesh = `iifname "${mesh.interface}"`;
  const listed = ports.flatMap((port) => {
    if (port.audience === 'node' || port.isRest) return [];
    const ways = [
      port.audience === 'mesh' ? [fromMesh] : [],
      ...(port.forPods ? [[`iifname "${PODS}"`]] : []),
    ];
    return ways.flatMap((where) =>
      protocolsOf(port).map((protocol) => accept(where, protocol, port.port, port.summary)),
    );
  });
  const more = (setting: string, entries: readonly string[], where: readonly string[]) =>
    [...new Set(entries)].sort().map((entry) => {
      const [protocol = '', port = ''] = entry.split('/');
      return accept(where, protocol, port, setting);
    });
  const open = [
    ...listed,
    ...more('firewall.open', firewall.open, []),
    ...more('firewall.mesh_open', firewall.mesh_open, [fromMesh]),
    ...theRest(ports, fromMesh),
  ];
  const isClosed = firewall.lan === 'closed';
  const refused = (from: string): string[] =>
    ports
      .filter(({ systemOnly }) => systemOnly)
      .flatMap((port) => [
        ...refuse(port, [from, ...(port.audience === 'mesh' ? [`oifname "${mesh.interface}"`] : [])]),
        ...(port.onFabric ? waysInto(trusted, fabric) : []).flatMap((way) => refuse(port, [from, way])),
      ]);
  return `add table ${TABLE}
delete table ${TABLE}
table ${TABLE} {
${fabric === undefined ? '' : membersOnly(fabric)}	chain input {
		type filter hook input priority filter; policy ${isClosed ? 'drop' : 'accept'};
${lines(fabric === undefined ? [] : fabricPorts(fabric, ports, firewall.open))}		ct state established,related accept
		iifname "lo" accept
		${fromMesh} meta l4proto icmp accept
		meta l4proto icmp icmp type echo-request limit rate 50/second burst 50 packets accept
		meta l4proto icmp icmp type { destination-unreachable, time-exceeded, parameter-problem } accept
		meta l4proto ipv6-icmp icmpv6 type echo-request limit rate 50/second burst 50 packets accept
		meta l4proto ipv6-icmp icmpv6 type { destination-unreachable, packet-too-big, time-exceeded, parameter-problem, mld-listener-query, mld-listener-report, mld-listener-done, nd-router-solicit, nd-router-advert, nd-neighbor-solicit, nd-neighbor-advert, mld2-listener-report } accept
		ip protocol igmp accept
		udp sport 67 udp dport 68 accept comment "DHCP"
		udp sport 547 udp dport 546 accept comment "DHCPv6"
${lines([...open, ...(isClosed ? [] : onlyByMesh(mesh, ports))])}	}
	chain output {
		type filter hook output priority filter; policy accept;
${lines(noImpostors(mesh.range, ports))}		oifname "lo" accept
		ct state established,related accept
${lines(refused(`meta skuid ${ORDINARY_USERS}`))}	}
	chain forward {
		type filter hook forward priority filter; policy accept;
		ct state established,related accept
${lines(refused(`iifname "${PODS}"`))}	}
}
`;
}

/**
 * A user may listen on the port of a role before that role comes to this node, but never answers at a service address.
 * Ranges stay open: MPI may use any address of the interface.
 */
function noImpostors(mesh: string, ports: readonly Port[]): string[] {
  const range = parseRange(mesh);
  const addresses = [serviceBlockStart(range), range.first + range.size - 1].map(formatIPv4).join('-');
  const numbers = ports.flatMap(({ port, audience }) =>
    audience === 'mesh' && typeof port === 'number' ? [port] : [],
  );
  if (numbers.length === 0) return [];
  const served = [...new Set(numbers)].join(', ');
  return [
    `ip saddr ${addresses} tcp sport { ${served} } meta skuid ${ORDINARY_USERS} drop comment "service addresses"`,
  ];
}

/** Wide ranges of the mesh come last, and open nothing that is for this node alone. */
function theRest(ports: readonly Port[], fromMesh: string): string[] {
  const rules = (some: readonly Port[], verdict: string) =>
    some.flatMap((port) =>
      protocolsOf(port).map(
        (protocol) => `${fromMesh} ${protocol} dport ${port.port} ${verdict} comment "${port.summary}"`,
      ),
    );
  const ranges = ports.filter(({ isRest }) => isRest);
  const local = ports.filter(({ audience }) => audience === 'node');
  return ranges.length === 0 ? [] : [...rules(local, 'drop'), ...rules(ranges, 'accept')];
}

/** On a machine whose other ports are its own business: what belongs to the mesh is still reached through it alone. */
function onlyByMesh({ interface: name, range }: Settings['mesh'], ports: readonly Port[]): string[] {
  const inMesh = ports.filter((port) => port.audience === 'mesh' && !port.boundToMesh && !port.isRest);
  return [
    `iifname "${name}" drop`,
    `ip daddr ${range} drop`,
    ...inMesh.flatMap((port) =>
      protocolsOf(port).map((protocol) => `${protocol} dport ${port.port} drop comment "${port.summary}"`),
    ),
  ];
}

function membersOnly({ link, members }: Fabric): string {
  const addresses = [...new Set(members.values())].sort();
  const elements = addresses.length === 0 ? [] : [`elements = { ${addresses.join(', ')} }`];
  return `	set members {
${lines(['type ipv4_addr', ...elements])}	}
	chain fabric {
${lines(['iifname "lo" accept', `iifname "${link}" ip saddr @members accept`, 'drop'])}	}
`;
}

/**
 * These rules see established connections too, which so end with a membership. Answers to this node's own connections
 * pass them, whatever port the kernel chose.
 *
 * The fabric may be the LAN: a port for something else keeps its own rules inside a range, unless that is for the system.
 */
function fabricPorts({ address }: Fabric, ports: readonly Port[], opened: readonly string[]): string[] {
  const others = [
    ...ports.flatMap((it) =>
      it.onFabric || it.isRest ? [] : protocolsOf(it).map((protocol) => `${protocol}/${it.port}`),
    ),
    ...opened,
  ].map((entry) => entry.split('/'));
  return ports
    .filter(({ onFabric }) => onFabric)
    .flatMap((port) =>
      protocolsOf(port).map((protocol) => {
        const except = (port.systemOnly ? [] : others).flatMap(([kind, other = '']) =>
          kind === protocol && overlap(other, `${port.port}`) ? [`${protocol} dport != ${other}`] : [],
        );
        const match = [`${protocol} dport ${port.port}`, ...new Set(except)].join(' ');
        return `ip daddr ${address} ct direction original ${match} jump fabric comment "${port.summary}"`;
      }),
    );
}

/** Of two ports or ranges: `22`, `6000-6010`. */
function overlap(one: string, other: string): boolean {
  const [first = 0, last = first] = one.split('-').map(Number);
  const [from = 0, to = from] = other.split('-').map(Number);
  return first <= to && from <= last;
}

/** By the setting, so that the rules are there before this node has an address and others let it in. */
function waysInto(setting: string, fabric: Fabric | undefined): string[] {
  if (setting === '') return [];
  if (parseNetwork(setting) !== undefined) return [`ip daddr ${setting}`];
  return [`oifname "${setting}"`, ...(fabric === undefined ? [] : ['ip daddr @members'])];
}

function refuse(port: Port, where: readonly string[]): string[] {
  return protocolsOf(port).map((protocol) =>
    [
      ...where,
      `${protocol} dport ${port.port} reject with icmpx admin-prohibited comment "${port.summary}"`,
    ].join(' '),
  );
}

function accept(
  where: readonly string[],
  protocol: string,
  port: Port['port'] | string,
  comment: string,
): string {
  return [...where, `${protocol} dport ${port} accept comment "${comment}"`].join(' ');
}

function protocolsOf({ protocol }: Port): string[] {
  return protocol.split('+');
}

function lines(rules: readonly string[]): string {
  return rules.map((rule) => `\t\t${rule}\n`).join('');
}

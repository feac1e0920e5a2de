/** The addresses of a machine, for the installer and the node that take the place of its system. Pure. */
import { z } from 'zod';
import { holds } from '../../../settings/netplan-rules.ts';

const address = z.union([z.ipv4(), z.ipv6()]);
const linksSchema = z.array(
  z.object({
    ifname: z.string(),
    link_type: z.string().optional(),
    address: z
      .string()
      .regex(/^[0-9a-f:.]+$/)
      .default(''),
    mtu: z.int(),
    linkinfo: z.object({ info_kind: z.string().optional() }).optional(),
    addr_info: z.array(
      z.object({
        local: address,
        prefixlen: z.int(),
        scope: z.string(),
        dynamic: z.boolean().default(false),
      }),
    ),
  }),
);
const routesSchema = z.array(
  z.object({
    dst: z.union([z.literal('default'), address, z.cidrv4(), z.cidrv6()]),
    gateway: address.optional(),
    dev: z.string().optional(),
    protocol: z.string().optional(),
    metric: z.int().default(0),
  }),
);

/** A wired interface with an address. `leased` is what DHCP or a router has given. */
interface Card {
  readonly mac: string;
  readonly mtu: number;
  readonly addresses: readonly { readonly cidr: string; readonly leased: boolean }[];
  readonly routes: readonly {
    readonly to: string;
    readonly via: string;
    readonly metric: number;
    readonly leased: boolean;
  }[];
}

export interface Network {
  readonly cards: readonly Card[];
  readonly resolvers: readonly string[];
  /** Why a node would not be reached where this machine is. */
  readonly obstacle: string | undefined;
}

/** @throws SyntaxError, ZodError for what ip(8) would not say */
export function networkIn(said: (name: string) => string): Network {
  const routesOf = (name: string, all: string, bits: number) =>
    routesSchema
      .parse(JSON.parse(said(name) || '[]'))
      .flatMap(({ dst, gateway: via, dev, protocol, metric }) => {
        const to = dst === 'default' ? all : dst.includes('/') ? dst : `${dst}/${bits}`;
        return via === undefined
          ? []
          : [{ to, via, metric, dev, leased: protocol === 'dhcp' || protocol === 'ra' }];
      });
  const routes = [...routesOf('routes4', '0.0.0.0/0', 32), ...routesOf('routes6', '::/0', 128)];
  const wired = linksSchema
    .parse(JSON.parse(said('links')))
    .filter(
      (link) => link.link_type === 'ether' && !link.linkinfo?.info_kind && !link.ifname.startsWith('wl'),
    );
  const cards = wired
    .map(({ ifname, address: mac, mtu, addr_info }) => ({
      mac,
      mtu,
      addresses: addr_info
        .filter(({ scope }) => scope === 'global')
        .map(({ local, prefixlen, dynamic }) => ({ cidr: `${local}/${prefixlen}`, leased: dynamic })),
      routes: routes.filter(({ dev }) => dev === ifname),
    }))
    .filter(({ addresses }) => addresses.length > 0);
  const other = routes.find(
    ({ to, dev }) => to.endsWith('/0') && !wired.some(({ ifname }) => ifname === dev),
  );
  const named = [...said('resolvers').matchAll(/^nameserver\s+(?!127\.|::1$)([0-9a-f:.]+)$/gm)];
  const none = cards.length === 0 ? 'no wired interface has an address' : undefined;
  return {
    cards,
    resolvers: [...new Set(named.map(([, one = '']) => one))],
    obstacle:
      other === undefined
        ? none
        : `its default route uses ${other.dev}, which is not a plain wired interface`,
  };
}

/** systemd.network(5). Leased addresses are fixed too: DHCP may give the installer others, and it runs for minutes. */
export function installerNetworks({ cards }: Network): string[] {
  return cards.map(({ mac, mtu, addresses, routes }) =>
    [
      `[Match]\nMACAddress=${mac}\n[Link]\nMTUBytes=${mtu}\n[Network]\n`,
      ...addresses.map(({ cidr }) => `Address=${cidr}\n`),
      ...routes.map(
        ({ to, via, metric }) =>
          `[Route]\nDestination=${to}\nGateway=${via}\nGatewayOnLink=yes\nMetric=${metric}\n`,
      ),
    ].join(''),
  );
}

/** The network-config of a seed that keeps fixed addresses. */
export function nodeNetwork({ cards, resolvers }: Network): 'dhcp' | Record<string, unknown> {
  if (cards.every(({ addresses }) => addresses.every(({ leased }) => leased))) return 'dhcp';
  // Cards with a lease too: this takes the place of DHCP on all of them.
  const ethernets = cards.map(({ mac, mtu, addresses, routes }, index) => [
    `lan${index}`,
    {
      match: { macaddress: mac },
      'set-name': `lan${index}`,
      mtu,
      dhcp4: addresses.some(({ cidr, leased }) => leased && cidr.includes('.')),
      addresses: addresses.filter(({ leased }) => !leased).map(({ cidr }) => cidr),
      routes: routes
        .filter(({ leased }) => !leased)
        .map(({ to, via, metric }) => {
          // Hosting companies give a /32, with a gateway outside of it.
          const isNear = via.startsWith('fe80:') || addresses.some(({ cidr }) => holds(cidr, via));
          return { to, via, metric, ...(isNear ? {} : { 'on-link': true }) };
        }),
      ...(resolvers.length === 0 ? {} : { nameservers: { addresses: [...resolvers] } }),
    },
  ]);
  return { version: 2, ethernets: Object.fromEntries(ethernets) };
}

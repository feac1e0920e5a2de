import { bitsOf, isUsable, sameAddress } from '../../../settings/ip-address.ts';
import { broadcastOf } from '../../../settings/ipv4.ts';
import type { Interface } from '../../base/host/links.ts';
import type { KernelWatch } from '../../base/host/netlink.ts';
import { links as gateway, netlink } from '../../base/host.ts';
import type { Controller, Outcome } from '../engine/controller.ts';
import type { Link, LinkAddress } from '../engine/resources.ts';

/** How long a changed address may go unnoticed where the kernel does not report it. */
const LOOK_MS = 2_000;
const WATCHED_MS = 30_000;
/** Each pod that starts brings an interface, in several steps. */
const REST_MS = 250;

/**
 * Interfaces by which no LAN is reached, by name: tunnels, and the bridges and ends of containers and virtual
 * machines. A name is a convention, but the only mark that holds everywhere: Docker's bridge and a real LAN's
 * look alike otherwise. `br0` and `bond0` stay in: administrators put LANs on them. A bond or VLAN stays in
 * whatever its name is.
 */
const NOT_A_LAN =
  /^(lo|(wg|tun|tap|veth|vnet|virbr|docker|podman|cni|flannel|cilium|cali|lxc|lxdbr|kube-|nerdctl|tailscale|dummy|ifb|ip6tnl).*|(sit|gre|gretap)\d.*|br-[0-9a-f]{12})$/;

/** Writes `links`: the interfaces that lead to a LAN. */
export function linksController(deps: { readonly interfaces?: () => readonly Interface[] } = {}): Controller {
  const interfaces = deps.interfaces ?? (() => gateway.interfaces(NOT_A_LAN));
  let watch: KernelWatch | undefined;
  return {
    name: 'links',
    inputs: ['facts'],
    outputs: ['links'],
    whileHalted: true,
    subscribe(changed) {
      if (deps.interfaces === undefined) watch = netlink.watchInterfaces(changed);
    },
    close: async () => watch?.close(),
    reconcile: async (view): Promise<Outcome> => {
      const settings = view.get('facts')?.settings.settings;
      const found = interfaces();
      const links = lanLinks(found, settings?.mesh.interface ?? 'wg0', settings?.expose.address);
      return {
        outputs: { links },
        conditions: links.length > 0 ? [] : [noLink(found)],
        againMs: watch === undefined || links.length === 0 ? LOOK_MS : WATCHED_MS,
        restMs: links.length === 0 ? 0 : REST_MS,
      };
    },
  };
}

/**
 * The interfaces that lead to a LAN, with the addresses that others can use. Pure.
 *
 * @param shared the address of the role `lan-address`: it moves, so nobody may know this node by it
 */
export function lanLinks(interfaces: readonly Interface[], meshInterface: string, shared = ''): Link[] {
  return interfaces
    .filter(
      ({ name, internal, stacked }) =>
        !internal && name !== meshInterface && (stacked || !NOT_A_LAN.test(name)),
    )
    .map(({ name, index, mac, multicast, addresses }) => ({
      name,
      index,
      mac,
      multicast,
      addresses: addresses
        .filter(
          ({ address, prefix }) =>
            isUsable(address) && !(sameAddress(address, shared) && prefix === bitsOf(shared)),
        )
        .map(
          ({ family, address, prefix }): LinkAddress => ({
            family,
            address,
            prefix,
            broadcast: family === 'IPv4' ? broadcastOf(address, prefix) : undefined,
          }),
        )
        .sort(byUse),
    }))
    .filter(({ addresses }) => addresses.length > 0);
}

/** IPv4 first, which most LANs speak. Otherwise by text, so that an order means nothing. */
function byUse(a: LinkAddress, b: LinkAddress): number {
  if (a.family !== b.family) return a.family === 'IPv4' ? -1 : 1;
  return a.address < b.address ? -1 : 1;
}

function noLink(found: readonly Interface[]) {
  const seen = found.filter(({ internal }) => !internal).map(({ name }) => name);
  return {
    code: 'link.none',
    state: 'waiting' as const,
    summary: 'waiting for a network: no interface has an address that others can reach',
    evidence: seen.length > 0 ? `found only ${seen.join(', ')}, without a LAN address` : undefined,
    endedBy: 'plug in the network cable; if it is plugged in, check ip address and networkctl status',
  };
}

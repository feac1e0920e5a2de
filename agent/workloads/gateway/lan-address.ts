import { bitsOf, isOnLink, sameAddress, withPort } from '../../../settings/ip-address.ts';
import { parseNetwork } from '../../../settings/ipv4.ts';
import { exposedPorts } from '../../base/config/expose.ts';
import { AgentError } from '../../base/errors.ts';
import { clock, programs, tcp, udpSend } from '../../base/host.ts';
import type { Link } from '../../cluster/engine/resources.ts';
import { createAddressHolder } from '../../cluster/mesh/service-address.ts';
import { leaseEndMs } from '../../runtime/contract/lease-file.ts';
import type { Role, RoleContext } from '../../runtime/contract/workload.ts';

const ARPING = '/usr/bin/arping';
/** Does the same for IPv6, in an image with the layer `gateway`. */
export const ANNOUNCE = '/usr/lib/clusteros/announce-address';
const [LOOK_MS, PROBE_MS, CONNECT_MS, IP_MS] = [200, 200, 3_000, 10_000];
/** The last holder may still be removing it. */
const PROBES = 5;
const DISCARD_PORT = 9;

interface Place {
  readonly address: string;
  /** Name of the interface. */
  readonly link: string;
}

/**
 * One address of the LAN for the whole cluster. The kernel of the holder keeps it as long as the lease lasts, and
 * gratuitous ARP (RFC 5227 section 2.3) or a neighbor advertisement (RFC 4861 section 7.2.6) tells clients and switches
 * where it is. Every gateway listens on it in advance.
 */
export function createLanAddress(): Role {
  let place: Place = { address: '', link: '' };
  return {
    name: 'lan-address',
    placement: 'holder',
    program: ARPING,
    isWanted: ({ expose }) => expose.address !== undefined,
    async prepare(context, signal) {
      place = placeIn(context);
      await requireUnused(place, signal);
      // Only an address that the machine has is announced.
      const holder = createAddressHolder(place.link);
      await holder.hold(withPrefix(place.address), await leaseEndMs(context.leaseFile)).finally(holder.end);
    },
    units: ({ fence }) => [{ ...announcerOf(place), configDigest: fence }],
    tend: ({ leaseFile }, signal) => followLease(place, leaseFile, signal),
    // The address goes when `tend` ends.
    needsAgent: () => true,
    async health(context) {
      const expose = exposeIn(context);
      if (expose?.address !== place.address) return 'the setting expose.address has changed';
      const [door] = exposedPorts(expose);
      if (door === undefined) return true;
      const refusal = await tcp.refusal(place.address, door.port, CONNECT_MS);
      return refusal === undefined || `the gateway does not answer on ${withPort(place.address, door.port)}`;
    },
  };
}

/** For as long as the role lasts: a single announcement can get lost. */
function announcerOf({ address, link }: Place) {
  return bitsOf(address) === 32
    ? ({ name: 'role-lan-address', argv: [ARPING, '-q', '-U', '-i', '2', '-I', link, address] } as const)
    : ({ name: 'role-lan-address-ndp', argv: [ANNOUNCE, link, address] } as const);
}

/** The interface whose network has the address. Pure. @throws AgentError `gateway.address` */
export function linkFor(address: string, links: readonly Pick<Link, 'name' | 'addresses'>[]): string {
  for (const { name, addresses } of links) {
    if (addresses.some((own) => sameAddress(own.address, address)))
      throw unusable(address, 'it belongs to this node');
    const network = addresses.find((own) => isOnLink(address, own));
    if (network === undefined) continue;
    if (address === network.broadcast || parseNetwork(`${address}/${network.prefix}`) !== undefined)
      throw unusable(address, 'it is the first or last address of its network');
    return name;
  }
  throw unusable(address, 'it is outside the networks of this node');
}

function exposeIn({ view }: RoleContext) {
  return view.get('facts')?.settings.settings?.expose;
}

function placeIn(context: RoleContext): Place {
  const address = exposeIn(context)?.address ?? '';
  return { address, link: linkFor(address, context.view.get('links') ?? []) };
}

/** A mistake in the setting must not take the address of a router. A datagram has the kernel ask for it. */
async function requireUnused({ address, link }: Place, signal: AbortSignal): Promise<void> {
  let owner: string | undefined;
  for (let probe = 0; probe < PROBES; probe += 1) {
    await ip('neighbour', 'flush', 'to', address, 'dev', link);
    await udpSend.sendToEach([{ address, port: DISCARD_PORT }], '');
    await clock.pause(PROBE_MS, signal);
    owner = /lladdr (\S+)/.exec((await ip('neighbour', 'show', 'to', address, 'dev', link)).stdout)?.[1];
    if (owner === undefined) return;
  }
  throw unusable(address, `it is in use by ${owner}`);
}

async function followLease({ address, link }: Place, leaseFile: string, signal: AbortSignal): Promise<void> {
  const holder = createAddressHolder(link);
  try {
    for (let heldMs = 0; !signal.aborted; await clock.pause(LOOK_MS, signal)) {
      const endsMs = await leaseEndMs(leaseFile);
      if (endsMs !== heldMs) await holder.hold(withPrefix(address), endsMs);
      heldMs = endsMs;
    }
  } finally {
    holder.end();
    // Fails if it has expired already.
    await ip('address', 'delete', withPrefix(address), 'dev', link);
  }
}

function withPrefix(address: string): string {
  return `${address}/${bitsOf(address)}`;
}

function ip(...words: readonly string[]) {
  return programs.run(['ip', ...words], { timeoutMs: IP_MS });
}

function unusable(address: string, reason: string): AgentError {
  return new AgentError({
    code: 'gateway.address',
    exit: 'usage',
    message: `cannot use ${address}: ${reason}; set expose.address to an unused LAN address`,
  });
}

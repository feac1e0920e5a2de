import { wireguardKeys } from '../../node/identity/keys.ts';
import type { View } from '../engine/controller.ts';
import { type Self, selfIn } from '../engine/self.ts';
import type { AddressInputs } from './address.ts';
import { claimantOf, type PeerInputs } from './peers.ts';
import { parseRange } from './range.ts';

/** What a pass of the mesh needs that is sure to be there. */
export interface Node extends Self {
  readonly hasKey: boolean;
}

/** Undefined without an identity or settings. Pure. */
export function nodeOf(view: Pick<View, 'get'>): Node | undefined {
  const self = selfIn(view);
  return self && { ...self, hasKey: view.get('clusterKey') !== undefined };
}

/** All that the mesh reads of its inputs. Pure. */
export function partsRead({ get }: Pick<View, 'get'>): readonly unknown[] {
  const { addresses, holders, evicted, nodes, names } = get('registry') ?? {};
  const { place, genesis } = get('consensus') ?? {};
  const own = [get('facts'), get('clusterKey') !== undefined, get('links'), place, genesis !== undefined];
  return [...own, get('cards'), get('gossip')?.members, addresses, holders, evicted, nodes, names];
}

/** base64, as wg(8) has them. Pure. */
export function keysOf({ identity }: Node): { readonly privateKey: string; readonly publicKey: string } {
  const { privateKey, publicKey } = wireguardKeys(identity.seed);
  return { privateKey: privateKey.toString('base64'), publicKey: publicKey.toString('base64') };
}

/** For the claim to our address. Pure. */
export function addressInputs(
  { identity, settings }: Node,
  view: Pick<View, 'get'>,
): Omit<AddressInputs, 'claim'> {
  const [consensus, registry] = [view.get('consensus'), view.get('registry')];
  const evicted = new Set(registry?.evicted ?? []);
  return {
    cluster: settings.cluster.name,
    range: settings.mesh.range,
    id: identity.id,
    registered: registry?.addresses ?? {},
    others: (view.get('cards') ?? []).filter(({ card }) => !evicted.has(card.id)).map(claimantOf),
    voter: consensus === undefined ? undefined : consensus.place === 'voter',
    established: consensus?.genesis !== undefined,
  };
}

/** For the peers, without what WireGuard says of them. Pure. */
export function peerInputs(
  node: Node,
  address: string,
  view: Pick<View, 'get'>,
): Omit<PeerInputs, 'seen' | 'wantedBefore' | 'nowMs'> {
  return {
    ownId: node.identity.id,
    ownKey: keysOf(node).publicKey,
    ownAddress: address,
    range: parseRange(node.settings.mesh.range),
    cards: view.get('cards') ?? [],
    members: view.get('gossip')?.members ?? [],
    registry: view.get('registry'),
    links: view.get('links') ?? [],
  };
}

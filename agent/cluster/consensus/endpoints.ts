import { hash } from 'node:crypto';
import { RELAY_PORT } from '../../base/config/ports.ts';
import type { Card } from '../../base/records/card.ts';
import { clientUrlOf, peerUrlOf } from '../etcd/config.ts';
import type { EtcdMember } from '../etcd/types.ts';
import type { MemberInputs } from './member-inputs.ts';
import { endpointsOf } from './member-status.ts';

export const ASKED_AT_ONCE = 8;

/**
 * Which nodes to ask in this pass: known voters or the founder, then nodes that carry our genesis, present ones first. Few of many
 * nodes vote, so each unsuccessful pass continues where the last one ended. Pure.
 *
 * @param looksInVain 0 while a majority answers
 * @param lastVoters ids, from the disk: an agent that has just started knows no members
 */
export function otherEndpoints(
  { cards, mesh, present, self }: Pick<MemberInputs, 'cards' | 'mesh' | 'present' | 'self'>,
  members: readonly EtcdMember[],
  uuid: string | undefined,
  looksInVain: number,
  lastVoters: readonly string[] = [],
): string[] {
  const voters = endpointsOf(members.filter(({ name }) => name !== self));
  if (looksInVain === 0 && voters.length > 0) return voters.slice(0, ASKED_AT_ONCE);
  const [isHere, addressOf] = [new Set(present), addressesIn(mesh)];
  const carriers = cards
    .filter(({ card }) => card.id !== self && card.genesis?.uuid === uuid && uuid !== undefined)
    .sort((a, b) => Number(isHere.has(b.card.id)) - Number(isHere.has(a.card.id)))
    .map(({ card }) => ({ url: clientUrlOf(addressOf(card), card.ports.etcd), card }));
  // It is the only member of a new cluster.
  const founder = carriers.filter(({ card }) => card.genesis?.founder === card.id && isHere.has(card.id));
  const likely = new Set([...carriers.filter(({ card }) => lastVoters.includes(card.id)), ...founder]);
  const known = (voters.length > 0 ? voters : [...likely].map(({ url }) => url)).slice(0, ASKED_AT_ONCE - 1);
  const strangers = carriers
    .map(({ url }) => url)
    .filter((url) => !voters.includes(url) && !known.includes(url));
  const room = ASKED_AT_ONCE - known.length;
  const from = strangers.length > room ? (looksInVain * room) % strangers.length : 0;
  const turned = [...strangers.slice(from), ...strangers.slice(0, from)];
  return [...known, ...turned.slice(0, room)];
}

/** Ids of the other nodes of our cluster that are here. Pure. */
export function carriersHere(
  { cards, present }: Pick<MemberInputs, 'cards' | 'present'>,
  uuid: string | undefined,
): string[] {
  const isHere = new Set(present);
  return cards
    .filter(({ card }) => card.genesis?.uuid === uuid && isHere.has(card.id))
    .map(({ card }) => card.id);
}

/** The node that has this peer URL. */
export function idBehind(
  { cards, mesh }: Pick<MemberInputs, 'cards' | 'mesh'>,
  url: string,
): string | undefined {
  const addressOf = addressesIn(mesh);
  return cards.find(({ card }) => peerUrlOf(addressOf(card), card.ports.raft) === url)?.card.id;
}

/** The mesh knows better than a card which address a node has. Pure. */
export function addressesIn(mesh: MemberInputs['mesh']): (card: Card) => string {
  const addresses = new Map(mesh?.peers.map(({ id, address }) => [id, address]));
  return ({ id, meshAddress }) => addresses.get(id) ?? meshAddress;
}

/**
 * The endpoints as this node reaches them. A voter starts at its own, which lives as long as it does. Each other node starts
 * at another one, so that the voters share the watches. Pure.
 */
export function reachable(
  endpoints: readonly string[],
  { self, isRelayed, mesh }: Pick<MemberInputs, 'self' | 'isRelayed' | 'mesh'>,
): readonly string[] {
  const urls = isRelayed ? endpoints.map((url) => url.replace(/:\d+$/, `:${RELAY_PORT}`)) : endpoints;
  const own = isRelayed ? -1 : urls.findIndex((url) => url.startsWith(`https://${mesh?.address}:`));
  const first = own >= 0 ? own : hash('sha256', self, 'buffer').readUInt16BE() % urls.length;
  return [...urls.slice(first), ...urls.slice(0, first)];
}

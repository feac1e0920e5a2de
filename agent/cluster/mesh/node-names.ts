import { createHash } from 'node:crypto';
import { LABEL } from '../../base/config/settings.ts';
import { lastResult } from '../../base/last-result.ts';
import type { View } from '../engine/controller.ts';
import type { KnownCard } from '../engine/resources.ts';
import type { Registry } from '../registry/registry.ts';

export interface Named {
  readonly id: string;
  /** What the node calls itself; a stranger's word. */
  readonly name: string;
}

/** Names that would break a machine if some node had them. */
const RESERVED = new Set(['localhost', 'localdomain', 'broadcasthost', 'ip6-localhost', 'ip6-loopback']);

const LONGEST_LABEL = 63;

/**
 * The name of each node in the cluster: its own, unless another has the better right to it. The registry decides,
 * then the lower id; the other one is named `<name>-<4 hexadecimal digits of its id's hash>`. Pure.
 */
export function resolveNames(
  nodes: readonly Named[],
  registered: Readonly<Record<string, string>>,
): ReadonlyMap<string, string> {
  const names = new Map<string, string>();
  const taken = new Set<string>();
  const give = (id: string, name: string) => {
    names.set(id, name);
    taken.add(name);
  };
  const wished = new Map(nodes.map(({ id, name }) => [id, wishOf(id, name)]));
  const sorted = [...wished.keys()].sort();
  for (const id of sorted) {
    const name = wished.get(id) ?? '';
    if (registered[name] === id) give(id, name);
  }
  for (const id of sorted) {
    const name = wished.get(id) ?? '';
    if (names.has(id)) continue;
    // A name that the registry gave to a node that we do not see yet is not free either.
    const free = !taken.has(name) && registered[name] === undefined;
    give(id, free ? name : suffixed(id, name, taken));
  }
  return names;
}

/** The same for ourselves and all whose cards we have. Evicted nodes have no name. Pure. */
export function namesOf(
  own: Named,
  cards: readonly KnownCard[],
  registry: Pick<Registry, 'names' | 'evicted'> | undefined,
): ReadonlyMap<string, string> {
  return namesAmong(own.id, own.name, cards, registry?.names, registry?.evicted);
}

/** The mesh, the hosts file and ssh's list ask with the same values. */
const namesAmong = lastResult(
  (
    id: string,
    name: string,
    cards: readonly KnownCard[],
    names?: Registry['names'],
    evicted?: Registry['evicted'],
  ) => {
    const out = new Set([id, ...(evicted ?? [])]);
    const others = cards.map(({ card }) => card).filter((card) => !out.has(card.id));
    return resolveNames([{ id, name }, ...others], names ?? {});
  },
);

/** This node and its peers, each by its name in the cluster; undefined before this node has an address. Pure. */
export function hostsOf(
  own: Named,
  view: Pick<View, 'get'>,
): readonly (Named & { readonly address: string })[] | undefined {
  const mesh = view.get('mesh');
  if (mesh?.address === undefined) return undefined;
  const names = namesOf(own, view.get('cards') ?? [], view.get('registry'));
  return [{ ...own, address: mesh.address }, ...mesh.peers].map(({ id, name, address }) => ({
    id,
    name: names.get(id) ?? name,
    address,
  }));
}

/** All that {@link hostsOf} reads, and whether the node has a key. Pure. */
export function namedBy({ get }: Pick<View, 'get'>): readonly unknown[] {
  const { names, evicted } = get('registry') ?? {};
  return [get('clusterKey') !== undefined, get('mesh'), get('cards'), names, evicted];
}

function wishOf(id: string, name: string): string {
  return LABEL.test(name) && !RESERVED.has(name) ? name : `node-${digits(id, 6)}`;
}

function suffixed(id: string, name: string, taken: ReadonlySet<string>): string {
  for (let length = 4; length < 32; length += 4) {
    const cut = name.slice(0, LONGEST_LABEL - length - 1).replace(/-+$/, '');
    const candidate = `${cut}-${digits(id, length)}`;
    if (!taken.has(candidate)) return candidate;
  }
  return `node-${digits(id, 32)}`;
}

/** Node ids are case-sensitive, host names are not. */
function digits(id: string, length: number): string {
  return createHash('sha256').update(id).digest('hex').slice(0, length);
}

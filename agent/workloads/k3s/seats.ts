import { randomBytes } from 'node:crypto';
import * as z from 'zod';
import { unmet } from '../../base/config/labels.ts';
import { nodeId, parseValue } from '../../base/records/records.ts';
import { barredIn } from '../../cluster/consensus/barred.ts';
import type { View } from '../../cluster/engine/controller.ts';
import { nodeLabels } from '../../cluster/registry/node-labels.ts';
import { PLANNED_ABSENCE_MS, plannedAbsencesIn } from '../../cluster/registry/planned-absence.ts';

/** Whose record it is, and whose place its servers have. */
export const SERVER = 'k3s-server';

const seat = z.string().regex(/^[0-9a-f]{16}$/);

/**
 * Which nodes are the servers of the one Kubernetes, as etcd of the cluster has it. The first server creates the record;
 * after that the holder of `k3s-api` alone changes it.
 */
const seatsSchema = z.object({
  /** Random. What a node has on its disk of another one is set aside. */
  cluster: seat,
  /** Node id to its seat, random: a server that lost it starts with empty data when it returns. */
  servers: z.record(nodeId, seat),
  /** Its API has answered: from then on there is something to lose, and nobody begins another one. */
  begun: z.boolean(),
});

export type Seats = z.infer<typeof seatsSchema>;

export interface Found {
  readonly seats: Seats;
  /** For the next change. */
  readonly revision: string;
}

/** @returns undefined while there is no Kubernetes */
export function seatsIn(view: Pick<View, 'get'>): Found | 'unreadable' | undefined {
  const kept = view.get('registry')?.kept?.[SERVER];
  if (kept === undefined) return undefined;
  const seats = PARSED.getOrInsertComputed(kept, () => parseValue(seatsSchema, kept.value));
  return seats === undefined ? 'unreadable' : { seats, revision: kept.revision };
}

/** Each pass of an idle node asks several times. */
const PARSED = new WeakMap<object, Seats | undefined>();

/** Empty while there is no Kubernetes, or its record cannot be read. */
export function serversIn(view: Pick<View, 'get'>): readonly string[] {
  const found = seatsIn(view);
  return typeof found === 'object' ? Object.keys(found.seats.servers) : [];
}

/**
 * Who may be a server: the voters, whose number is odd and who are replaced when they are lost; or, when the setting
 * `where` names labels, the nodes that have them. Pure.
 */
export function candidatesIn({ get }: Pick<View, 'get'>): readonly string[] {
  const { where = '' } = get('facts')?.settings.settings?.workloads[SERVER] ?? {};
  if (where === '') return get('consensus')?.voters ?? [];
  const barred = barredIn({ get });
  return [...nodeLabels(get('registry'))]
    .filter(([id, labels]) => unmet(where, labels) === undefined && !barred.has(id))
    .map(([id]) => id);
}

/** Whether this node could be a server, by its image and its settings. Pure. */
export function mayServe({ get }: Pick<View, 'get'>): boolean {
  const { enabled = true } = get('facts')?.settings.settings?.workloads[SERVER] ?? {};
  return enabled && (get('workloads') ?? []).some(({ name }) => name === SERVER);
}

/** Seats for nodes that become servers. */
export function newSeats(ids: readonly string[]): Seats['servers'] {
  return Object.fromEntries(ids.map((id) => [id, randomBytes(8).toString('hex')]));
}

export interface Situation {
  readonly servers: readonly string[];
  readonly candidates: readonly string[];
  /** Registered, and not evicted. */
  readonly members: ReadonlySet<string>;
  /** How long a node has been silent, by gossip; undefined for a living one. */
  readonly silentMs: (id: string) => number | undefined;
  /** Nodes that restart for an upgrade. */
  readonly planned?: ReadonlySet<string>;
}

/** All of it but the servers. Pure. @param nowMs monotonic */
export function situationIn(view: Pick<View, 'get'>, nowMs: number): Omit<Situation, 'servers'> {
  const gossip = new Map(view.get('gossip')?.members.map((member) => [member.id, member]));
  const { nodes = [], evicted = [] } = view.get('registry') ?? {};
  return {
    candidates: candidatesIn(view),
    planned: plannedAbsencesIn(view),
    members: new Set(nodes.map(({ id }) => id).filter((id) => !evicted.includes(id))),
    silentMs(id) {
      const member = gossip.get(id);
      return member?.status === 'alive' ? undefined : nowMs - (member?.sinceMs ?? nowMs);
    },
  };
}

/** Servers that do not answer, when they are so many that the others cannot change anything; else none. Pure. */
export function missingMajority({ servers, members, silentMs }: Omit<Situation, 'candidates'>) {
  const missing = servers.filter((id) => !members.has(id) || silentMs(id) !== undefined);
  return missing.length * 2 >= servers.length ? missing : [];
}

/** A machine that restarts must not lose its place. */
const REPLACED_MS = 10 * 60_000;

/**
 * The next change of the servers: one leaves, or others come, so that there are 1, 3 or 5. A living server stays when it is
 * no candidate any more, so that a change of the voters moves no database. A dead one blocks every new one (k3s 1.34: its
 * etcd takes no member while another is unhealthy), so it leaves first; but only when somebody can take its place, or when
 * it never returns. Pure.
 *
 * @param joined servers that are members of that etcd; another one waits for the dead like a new one
 */
export function planSeats(
  { servers, candidates, members, silentMs, planned }: Situation,
  joined = servers,
): {
  readonly leaves?: string;
  readonly come: readonly string[];
} {
  const isAlive = (id: string) => members.has(id) && silentMs(id) === undefined;
  const spare = candidates.filter((id) => !servers.includes(id) && isAlive(id));
  const isAwaited = spare.length > 0 || servers.some((id) => isAlive(id) && !joined.includes(id));
  const isLost = (id: string) => {
    if (!members.has(id)) return true;
    if (isAlive(id) || !isAwaited) return false;
    if (planned?.has(id)) return (silentMs(id) ?? 0) >= PLANNED_ABSENCE_MS;
    return !candidates.includes(id) || (silentMs(id) ?? 0) >= REPLACED_MS;
  };
  const leaves = servers.length > 1 ? servers.find(isLost) : undefined;
  if (leaves !== undefined) return { leaves, come: [] };
  const wanted = Math.min(5, candidates.length - ((candidates.length + 1) % 2));
  if (!servers.every(isAlive)) return { come: [] };
  return { come: spare.slice(0, Math.max(0, wanted - servers.length)) };
}

/** Whether the server on this node was ready in the last pass. Pure. */
export function isServerReady(view: Pick<View, 'get'>): boolean {
  return view.get('workloads')?.find(({ name }) => name === SERVER)?.state === 'running';
}

import * as path from 'node:path';
import * as z from 'zod';
import { files } from '../../base/host.ts';
import { readRecord } from '../../base/own-record.ts';
import type { Paths } from '../../base/paths.ts';
import { ownCardOf } from '../../cluster/discovery/own-card.ts';
import type { NodeContext, Obstacle } from '../../runtime/contract/workload.ts';
import { agentConfig, type Node, type Places, serverConfig } from './config.ts';
import type { Seats } from './seats.ts';

/** Kind of the question by which a node gets its tokens from a server. */
export const JOIN = 'kubernetes-join';

export const token = z.string().regex(/^[0-9a-f]{64}$/);

/** Its answer. Only who has a seat gets the token that makes a server. */
const invitation = z.object({
  cluster: z.string(),
  /** Of the server: one that was replaced by a restore may still run, and nobody may join it. */
  seat: z.string(),
  /** Of the server, in the mesh. */
  address: z.ipv4(),
  agentToken: token,
  serverToken: token.optional(),
});

const membershipSchema = z.object({
  cluster: z.string(),
  /** Absent for a node that is no server. */
  seat: z.string().optional(),
  agentToken: token,
  serverToken: token.optional(),
  /** The server where it joined; absent for the first one. */
  joined: z.ipv4().optional(),
  /** The file with which this server begins, or `own` for the data that it has; absent for one that begins empty, or joins. */
  snapshot: z.string().optional(),
});

/** In which Kubernetes this node is, and by which tokens: kept, since after a power cut of all nodes nobody answers. */
export type Membership = z.infer<typeof membershipSchema>;

const LIMIT = 4 * 1024;

function recordFile({ state }: Pick<Paths, 'state'>): string {
  return path.join(state, 'k3s.json');
}

export function placesIn({ state, run }: Pick<Paths, 'state' | 'run'>): Places {
  const folder = path.join(run, 'k3s');
  // /var/lib/rancher, where its users look for it.
  const rancher = path.join(path.dirname(state), 'rancher');
  return {
    data: path.join(rancher, 'k3s'),
    kubeconfig: path.join(rancher, 'etc', 'k3s', 'k3s.yaml'),
    config: path.join(folder, 'config.yaml'),
    serverToken: path.join(folder, 'server-token'),
    agentToken: path.join(folder, 'agent-token'),
  };
}

/** What data on the disk must belong to: k3s starts with no other. Pure. */
export function markOf({ cluster, seat = 'agent' }: Pick<Membership, 'cluster' | 'seat'>): string {
  return `${cluster}-${seat}`;
}

/**
 * The membership of before, when it still holds; else that to which a server invites.
 *
 * @param before as the last pass had it, which saves a read
 * @returns undefined while no server answers
 */
export async function membershipOf(
  { me, paths, ask }: NodeContext,
  { cluster, servers }: Seats,
  before?: Membership,
): Promise<Membership | undefined> {
  const seat = servers[me];
  const holds = (it?: Membership) => it !== undefined && markOf(it) === markOf({ cluster, seat });
  // One with a snapshot changes on the disk when its server is ready.
  if (holds(before) && before?.snapshot === undefined) return before;
  const known = await readMembership(paths);
  if (holds(known)) return known;
  const others = Object.keys(servers).filter((id) => id !== me);
  for (const answer of others.length === 0 ? [] : await ask(JOIN, others)) {
    const { data } = invitation.safeParse(answer);
    if (data?.cluster !== cluster || !Object.values(servers).includes(data.seat)) continue;
    if (seat !== undefined && data.serverToken === undefined) continue;
    const { address: joined, seat: _, ...tokens } = data;
    const next = { ...tokens, ...(seat === undefined ? {} : { seat, joined }) };
    await keepMembership(paths, next);
    return next;
  }
  return undefined;
}

const OTHER = { server: 'k3s-agent', agent: 'k3s-server' } as const;

/** Whether this node has its name, and k3s of the other kind has gone: both have the same data. @returns why not */
export function mayStart(
  { view, me }: Pick<NodeContext, 'view' | 'me'>,
  kind: 'server' | 'agent',
): true | Obstacle {
  const own = ownCardOf(view)?.name ?? '';
  if ((view.get('registry')?.names[own] ?? me) !== me) {
    return {
      reason: `another node has the name ${own}`,
      endedBy: 'run node-agent status to see how to resolve the name conflict',
    };
  }
  const other = view.get('workloads')?.find(({ name }) => name === OTHER[kind]);
  if (other?.state === 'unwanted') return true;
  return { reason: `${OTHER[kind]} is being stopped on this node`, endedBy: 'no action needed' };
}

/** As it is on the disk; undefined for a node that was in no Kubernetes. */
export function readMembership(paths: Pick<Paths, 'state'>): Promise<Membership | undefined> {
  return readRecord(recordFile(paths), LIMIT, membershipSchema);
}

/** @throws AgentError `file.unwritable`, `disk.full` */
export async function keepMembership(paths: Pick<Paths, 'state'>, membership: Membership): Promise<void> {
  await files.writeDurable(recordFile(paths), `${JSON.stringify(membership)}\n`, 0o600);
}

/** Before k3s starts. @throws AgentError `file.unwritable`, `disk.full` */
export async function writeConfig(
  { me: id, address, settings, paths, view }: NodeContext,
  { seat, agentToken, serverToken, joined }: Membership,
): Promise<void> {
  const places = placesIn(paths);
  const node: Node = { id, address, settings, name: ownCardOf(view)?.name ?? '' };
  await files.needFolder(path.dirname(places.config), 0o700);
  await files.writeVolatile(places.agentToken, agentToken, 0o600);
  if (serverToken !== undefined) await files.writeVolatile(places.serverToken, serverToken, 0o600);
  const config = seat === undefined ? agentConfig(node, places) : serverConfig(node, places, joined);
  await files.writeVolatile(places.config, config, 0o600);
}

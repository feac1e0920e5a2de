/** What `cluster test` looks at on each node. Nothing here changes the node. */

import { z } from 'zod';
import { AGENT_STATE } from '../../../image-layers/base/state.ts';
import type { RunningNode } from '../cluster.ts';
import { failedFor, type Outcome } from './outcome.ts';
import { inside, onNode, othersOf, type Site, saidBy, statusOf } from './site.ts';
import type { NodeKind } from './table.ts';

/** Life of a WireGuard session, in seconds. */
const SESSION_S = 180;
const MOST_LINES = 5;

type NodeCheck = (site: Site, node: RunningNode) => Promise<Outcome>;

export const NODE_FUNCTIONS: Readonly<Record<NodeKind, NodeCheck>> = {
  wireguard,
  connectivity,
  authentication,
  configuration,
  logs,
  identity,
  discovery,
  systemd,
};

async function wireguard(site: Site, node: RunningNode): Promise<Outcome> {
  const shown = await onNode(site, node, ['sh', '-c', 'date +%s && wg show all dump']);
  const missing =
    shown.exitCode === 0
      ? withoutHandshake(shown.stdout, meshOf(site, node)).map(
          (name) => silenceOf(site, name) ?? `no handshake with ${name}`,
        )
      : [saidBy(shown)];
  return failedFor(missing, inside(site, node, 'wg show'));
}

/**
 * The nodes with which there was no handshake within the life of a session. Pure.
 *
 * @param shown the time in seconds since 1970, then what `wg show all dump` prints
 * @param mesh address of each other node, by name
 */
export function withoutHandshake(shown: string, mesh: ReadonlyMap<string, string | undefined>): string[] {
  const [now = '', ...lines] = shown.split('\n');
  const fresh = new Set<string | undefined>();
  for (const line of lines) {
    const [, , , , allowed = '', handshake] = line.split('\t');
    // Who holds a role has its service address too.
    const addresses = allowed.split(',').map((range) => range.split('/')[0]);
    if (Number(now) - Number(handshake) <= SESSION_S) for (const address of addresses) fresh.add(address);
  }
  return [...mesh]
    .filter(([, address]) => address === undefined || !fresh.has(address))
    .map(([name]) => name);
}

async function connectivity(site: Site, node: RunningNode): Promise<Outcome> {
  const silent = await Promise.all(
    [...meshOf(site, node)].map(async ([name, address]) => {
      if (address === undefined) return [silenceOf(site, name) ?? `${name} has no mesh address`];
      const { exitCode } = await onNode(site, node, ['ping', '-c', '3', '-i', '0.2', '-W', '5', address]);
      return exitCode === 0 ? [] : [`no answer from ${name} (${address})`];
    }),
  );
  return failedFor(silent.flat(), inside(site, node, 'node-agent members'));
}

async function authentication(site: Site, node: RunningNode): Promise<Outcome> {
  const own = statusOf(site, node.name);
  const mark = own?.cluster?.keyFingerprint;
  const file = `${AGENT_STATE}/cluster.key`;
  const found = await onNode(site, node, ['stat', '--format', '%a %U', file]);
  const reasons = othersOf(site, node)
    .filter(({ name }) => statusOf(site, name)?.cluster?.keyFingerprint !== mark)
    .map(({ name }) => silenceOf(site, name) ?? `${name} has a different key, or none`);
  if (mark === undefined) reasons.unshift('it has no cluster key');
  if (found.stdout.trim() !== '600 root') reasons.push(`${file}: expected 600 root, found ${saidBy(found)}`);
  for (const { address, reason } of own?.refusals ?? []) {
    const member = site.nodes.find((other) => other.address === address);
    if (member !== undefined) reasons.push(`it refused ${member.name}: ${reason}`);
  }
  return failedFor(reasons, inside(site, node, 'node-agent status'));
}

const infoSchema = z.looseObject({
  identity: z.looseObject({ id: z.string() }),
  settings: z.looseObject({
    cluster: z.looseObject({ name: z.string() }),
    discovery: z.looseObject({ port: z.number() }),
    gossip: z.looseObject({ port: z.number() }),
    consensus: z.looseObject({ peer_port: z.number(), client_port: z.number() }),
    mesh: z.looseObject({ port: z.number(), range: z.string() }),
  }),
});

async function configuration(site: Site, node: RunningNode): Promise<Outcome> {
  const [own, first] = [await commonSettings(site, node), await commonSettings(site, site.nodes[0] ?? node)];
  const { conditions = [], seed = [] } = statusOf(site, node.name) ?? {};
  const reasons = [
    ...conditions
      .filter(({ state }) => state === 'misconfigured')
      .map(({ summary, evidence = 'see its status' }) => `${summary}: ${evidence}`),
    ...seed.filter(({ outcome }) => outcome === 'refused').map(({ item, reason }) => `${item}: ${reason}`),
  ];
  if (own === undefined) reasons.push('node-agent info shows no valid settings');
  else if (own !== first)
    reasons.push(`${site.nodes[0]?.name} has ${first ?? 'no valid settings'}, but this node has ${own}`);
  return failedFor(reasons, inside(site, node, 'node-agent info'));
}

/** What must be alike on all nodes, as text to compare. */
async function commonSettings(site: Site, node: RunningNode): Promise<string | undefined> {
  const settings = (await infoOf(site, node))?.settings;
  if (settings === undefined) return undefined;
  const { cluster, discovery, gossip, consensus, mesh } = settings;
  const ports = [discovery.port, gossip.port, consensus.peer_port, consensus.client_port, mesh.port];
  return `cluster ${cluster.name}, ports ${ports.join(' ')}, mesh ${mesh.range}`;
}

async function infoOf(site: Site, node: RunningNode): Promise<z.infer<typeof infoSchema> | undefined> {
  const { exitCode, stdout } = await onNode(site, node, ['node-agent', 'info', '--json']);
  return exitCode === 0 ? infoSchema.safeParse(JSON.parse(stdout)).data : undefined;
}

async function logs(site: Site, node: RunningNode): Promise<Outcome> {
  const journal = ['journalctl', '--boot', '--quiet', '--no-pager', '--priority', 'err', '--output', 'cat'];
  const found = await onNode(site, node, journal);
  const lines = found.exitCode === 0 ? found.stdout.split('\n').filter(Boolean) : [saidBy(found)];
  return failedFor(lines.slice(-MOST_LINES), inside(site, node, 'journalctl --priority err'));
}

async function identity(site: Site, node: RunningNode): Promise<Outcome> {
  const id = statusOf(site, node.name)?.id;
  const reasons = othersOf(site, node)
    .filter(({ name }) => id !== undefined && statusOf(site, name)?.id === id)
    .map(({ name }) => `${name} has the same identity`);
  if (id === undefined) reasons.push('it has no identity');
  else if ((await infoOf(site, node))?.identity.id !== id)
    reasons.push('its agent does not use the identity on its disk');
  return failedFor(reasons, inside(site, node, 'node-agent info'));
}

async function discovery(site: Site, node: RunningNode): Promise<Outcome> {
  const members = statusOf(site, node.name)?.members ?? [];
  const reasons = othersOf(site, node).flatMap(({ name }) => {
    // An evicted node may have had the same name.
    const states = members.flatMap((member) => (member.name === name ? [member.status] : []));
    return states.includes('alive') ? [] : [`${name} is ${states[0] ?? 'unknown'}`];
  });
  return failedFor(reasons, inside(site, node, 'node-agent members'));
}

async function systemd(site: Site, node: RunningNode): Promise<Outcome> {
  const state = await onNode(site, node, ['systemctl', 'is-system-running', '--wait']);
  if (state.stdout.trim() === 'running') return failedFor([], '');
  const failed = await onNode(site, node, ['systemctl', '--failed', '--plain', '--no-legend']);
  const units = failed.stdout.split('\n').filter(Boolean);
  return failedFor([`systemd is ${saidBy(state)}`, ...units], inside(site, node, 'systemctl --failed'));
}

/** Mesh addresses of the other nodes, each as it says itself. */
function meshOf(site: Site, node: RunningNode): Map<string, string | undefined> {
  return new Map(othersOf(site, node).map(({ name }) => [name, statusOf(site, name)?.mesh?.address]));
}

/** Why nothing is known of a node. */
function silenceOf({ seen }: Site, name: string): string | undefined {
  const status = seen.get(name);
  return typeof status === 'string' ? `${name}: ${status}` : undefined;
}

/** A container beside the nodes of a quick cluster, for as long as a check needs it. */

import { runArgv, volumeArgv } from '../argv.ts';
import type { RunningNode } from '../cluster.ts';
import { optionalDevices } from '../devices.ts';
import {
  addressOf,
  containerName,
  LABELS,
  MOST_NODES,
  type NodeSpec,
  networkOf,
  type QuickCluster,
  SEED_PLACE,
  volumesOf,
} from '../spec.ts';
import type { Site } from './site.ts';

interface GuestOptions {
  readonly name: string;
  /** Whether it gets the seed of the nodes, with their cluster key. */
  readonly hasSeed: boolean;
  readonly environment?: Readonly<Record<string, string>>;
}

/** What is put back after a Ctrl-C must not be stopped by it. */
export const NOT_STOPPED = { signal: undefined } as const;

/**
 * Run a container of the nodes' image in their network, and take it away however the work ends.
 *
 * @param before what must be done first, when the container goes
 */
export async function withGuest<T>(
  site: Site,
  options: GuestOptions,
  work: (guest: RunningNode) => Promise<T>,
  before: (guest: RunningNode) => Promise<void> = async () => {},
): Promise<T> {
  const { engine } = site;
  const { cluster, node } = await guestOf(site, options);
  const remove = async () => {
    // By labels: a container or volume with that name may belong to another user.
    const ours = ['--quiet', '--filter', `label=${LABELS.cluster}=${site.cluster}`, '--filter'];
    const found = async (...list: string[]) =>
      (await engine.try(list, NOT_STOPPED)).stdout.split('\n').filter(Boolean);
    const containers = await found('ps', '--all', ...ours, `label=${LABELS.node}=${node.name}`);
    for (const id of containers) await engine.try(['rm', '--force', id], NOT_STOPPED);
    for (const name of [...volumesOf(node).map((it) => it.name), emptySeed(site)]) {
      const volumes = await found('volume', 'ls', ...ours, `name=^${name}$`);
      for (const volume of volumes) await engine.try(['volume', 'rm', volume], NOT_STOPPED);
    }
  };
  const guest = { ...node, state: 'running', image: cluster.image };
  // A run that was killed may have left one.
  await remove();
  try {
    if (!options.hasSeed) await engine.run(volumeArgv(cluster, cluster.seed));
    await engine.run(runArgv(cluster, node));
    return await work(guest);
  } finally {
    await before(guest).finally(remove);
  }
}

async function guestOf(
  site: Site,
  { name, hasSeed, environment }: GuestOptions,
): Promise<{ cluster: QuickCluster; node: NodeSpec }> {
  const { engine, cluster, nodes } = site;
  const [first] = nodes;
  const container = containerName(cluster, name);
  const [subnet, seed] = [
    await engine.run([
      ...['network', 'inspect', networkOf({ name: cluster })],
      ...['--format', '{{(index .IPAM.Config 0).Subnet}}'],
    ]),
    await engine.run([
      ...['inspect', first?.container ?? ''],
      ...['--format', `{{range .Mounts}}{{if eq .Destination "${SEED_PLACE}"}}{{.Source}}{{end}}{{end}}`],
    ]),
  ].map(({ stdout }) => stdout.trim()) as [string, string];
  return {
    cluster: {
      name: cluster,
      image: first?.image ?? '',
      nodes: nodes.length,
      subnet,
      seed: hasSeed ? seed : emptySeed(site),
      runsPods: false,
      devices: await optionalDevices(),
      environment: {},
    },
    node: {
      name,
      container,
      volume: container,
      address: addressOf(subnet, MOST_NODES + 1),
      environment: { NODE_NAME: name, NODE_JOIN: first?.address ?? '', ...environment },
    },
  };
}

/** A volume instead of the seed's folder, since the engine may be on another machine. */
function emptySeed({ cluster }: Site): string {
  return containerName(cluster, 'empty-seed');
}

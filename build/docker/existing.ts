/** What the engine has of a quick cluster already, and where that differs from the flags. */
import { z } from 'zod';
import type { Engine } from './engine.ts';
import { networkOf, type QuickCluster, type RunningNode, SEED_PLACE } from './spec.ts';

/** What a container got when it was created, and keeps. */
export interface Made {
  readonly name: string;
  readonly container: string;
  readonly imageId: string;
  /** The folder that is mounted as its seed. */
  readonly seed: string | undefined;
  /** The places of its volumes. */
  readonly mounted?: readonly string[] | undefined;
  readonly runsPods: boolean;
  /** What `--env` gave it. */
  readonly environment: Readonly<Record<string, string>>;
}

const containerSchema = z.object({
  Image: z.string(),
  Config: z.object({ Env: z.array(z.string()).nullish() }),
  Mounts: z.array(z.object({ Source: z.string(), Destination: z.string() })),
});

/** Of the image, or given to each node by `nodesOf`. */
const NOT_BY_FLAG = /^(PATH|container|NODE_NAME|NODE_JOIN|NODE_K3S_ENABLED)=/;

/** Only node1, node2 and so on: not what `cluster test` may have left beside them. */
export async function inspectNodes(engine: Engine, all: readonly RunningNode[]): Promise<Made[]> {
  const nodes = all.filter(({ name }) => /^node\d+$/.test(name));
  if (nodes.length === 0) return [];
  const { stdout } = await engine.run(['container', 'inspect', ...nodes.map(({ container }) => container)]);
  const found = z.array(containerSchema).parse(JSON.parse(stdout));
  return nodes.map(({ name, container }, index) => {
    const variables = found[index]?.Config.Env ?? [];
    const given = variables.filter((it) => !NOT_BY_FLAG.test(it));
    return {
      name,
      container,
      imageId: found[index]?.Image ?? '',
      seed: found[index]?.Mounts.find(({ Destination }) => Destination === SEED_PLACE)?.Source,
      mounted: found[index]?.Mounts.map(({ Destination }) => Destination),
      runsPods: variables.includes('NODE_K3S_ENABLED=true'),
      environment: Object.fromEntries(given.map((it) => it.split(/=(.*)/s, 2))),
    };
  });
}

/** The IPv4 range of the cluster's network; undefined while it has none. */
export async function subnetOf(engine: Engine, name: string): Promise<string | undefined> {
  const format = '{{range .IPAM.Config}}{{.Subnet}} {{end}}';
  const { stdout } = await engine.try(['network', 'inspect', '--format', format, networkOf({ name })]);
  return /(\d+\.){3}\d+\/\d+/.exec(stdout)?.[0];
}

type Wish = Pick<QuickCluster, 'runsPods' | 'environment'> & { readonly imageId: string };

/** What the flags want and a container lacks, in words. Values of variables are never shown. Pure. */
export function lacks(node: Made, wish: Wish): string[] {
  const variables = Object.entries(wish.environment).filter(
    ([name, value]) => node.environment[name] !== value && !NOT_BY_FLAG.test(`${name}=`),
  );
  return [
    ...(node.imageId === wish.imageId ? [] : ['this image']),
    ...(wish.runsPods && !node.runsPods ? ['--k3s'] : []),
    ...variables.map(([name]) => `--env ${name}`),
  ];
}

/** One sentence for each group of containers that lack the same. Pure. */
export function keptWords(nodes: readonly Made[], wish: Wish): string[] {
  const groups = Map.groupBy(nodes, (node) => lacks(node, wish).join(', '));
  groups.delete('');
  return [...groups].map(
    ([what, group]) => `not applied to the existing ${group.map(({ name }) => name).join(', ')}: ${what}`,
  );
}

/** Flags that the existing nodes were started with, and that new ones will not get. Pure. */
export function omittedFlags(nodes: readonly Made[], wish: Omit<Wish, 'imageId'>): string[] {
  const names = new Set(nodes.flatMap(({ environment }) => Object.keys(environment)));
  return [
    ...(!wish.runsPods && nodes.some(({ runsPods }) => runsPods) ? ['--k3s'] : []),
    ...[...names].filter((name) => !Object.hasOwn(wish.environment, name)).map((name) => `--env ${name}`),
  ];
}

/** The cluster as one replaced container sees it: that keeps what no flag overrides. Pure. */
export function withKept(cluster: QuickCluster, node: Made): QuickCluster {
  return {
    ...cluster,
    runsPods: cluster.runsPods || node.runsPods,
    environment: { ...node.environment, ...cluster.environment },
  };
}

import { VOLUME } from '../../base/config/home.ts';
import { type Labels, unmet } from '../../base/config/labels.ts';
import { STORAGE, STORAGE_HOMES } from '../../base/config/storage.ts';
import type { WorkloadSettings } from '../../base/config/workloads.ts';
import { lastResult } from '../../base/last-result.ts';
import { nodeLabels } from '../../cluster/registry/node-labels.ts';
import type { Registry } from '../../cluster/registry/registry.ts';
import type { Obstacle } from '../../runtime/contract/workload.ts';
import type { HomeRecord } from './move.ts';
import { placeIn } from './place.ts';

type HomeSettings = WorkloadSettings['home'];

/** What this node does for the shared home directories. */
export type HomePlan =
  | { readonly act: 'serve' }
  | { readonly act: 'mount'; readonly mount: HomeSettings['mount']; readonly server?: string }
  | ({ readonly act: 'wait' } & Obstacle)
  | ({ readonly act: 'none' } & Obstacle);

export interface KnownNode {
  readonly id: string;
  readonly name: string | undefined;
  /** In the mesh; absent while it is not known. */
  readonly address: string | undefined;
  /** In the fabric, if it has one there. */
  readonly fabric?: string | undefined;
  readonly labels: Labels;
}

/**
 * A server that does not answer must stop no job: `hard` repeats every request until it does. `softreval` lets programs
 * find what they have opened before, meanwhile.
 */
export const OF_NODES = 'vers=4.2,proto=tcp,hard,timeo=100,retrans=2,softreval,nosuid,nodev,noatime';

const SETTING = 'workloads.home.server';
const GONE: Obstacle = {
  reason: 'the file server is no longer in the cluster',
  endedBy: 'bring the file server back, or run node-agent home move NODE --no-copy',
};

const NO_SERVER: Obstacle = {
  reason: 'the home directories are on the storage',
  endedBy: 'no action needed',
};

/** Pure. */
export function planHome(
  { server, mount }: Pick<HomeSettings, 'server' | 'mount'>,
  me: string,
  nodes: readonly KnownNode[],
  record: HomeRecord,
): HomePlan {
  if (mount.source !== '') return { act: 'mount', mount };
  if (record.chosen === VOLUME) return { act: 'mount', mount: { source: '', type: VOLUME, options: '' } };
  if (server === '' && record.chosen === undefined) {
    return {
      act: 'none',
      reason: 'each node has its own home directories',
      endedBy: 'no action needed; to share them, run node-agent home gather',
    };
  }
  if (placeIn(record) === STORAGE)
    return { act: 'mount', mount: { source: STORAGE_HOMES, type: STORAGE, options: '' } };
  const one = findServer(server, record, nodes);
  if ('reason' in one) return { act: 'wait', ...one };
  if (one.id === me) return { act: 'serve' };
  if (one.address === undefined) {
    return {
      act: 'wait',
      reason: `${one.name ?? one.id} has no mesh address yet`,
      endedBy: 'check that its agent is running: node-agent members',
    };
  }
  const address = (nodes.find(({ id }) => id === me)?.fabric && one.fabric) ?? one.address;
  return {
    act: 'mount',
    mount: { source: `${address}:/`, type: 'nfs4', options: OF_NODES },
    server: one.name ?? one.id,
  };
}

/** The node that a move has left them on or that the cluster chose, or else that of the setting. Pure. */
export function findServer(
  server: string,
  record: HomeRecord,
  nodes: readonly KnownNode[],
): KnownNode | Obstacle {
  const pinned = placeIn(record);
  if (pinned === STORAGE) return NO_SERVER;
  if (pinned !== undefined) return nodes.find(({ id }) => id === pinned) ?? GONE;
  const meant = nodes.filter(({ name, labels }) =>
    server.includes('=') ? unmet(server, labels) === undefined : name === server,
  );
  const [one] = meant;
  if (one === undefined)
    return { reason: `no node matches ${server}`, endedBy: `start that node, or correct ${SETTING}` };
  // Whoever of them began to serve would hide what the other has.
  if (meant.length > 1) {
    const names = meant.map(({ id, name = id }) => name).join(', ');
    return {
      reason: `several nodes match ${server}: ${names}`,
      endedBy: `set ${SETTING} to the name of one of them`,
    };
  }
  return one;
}

/** Pure. @param fabric addresses by id */
export function nodesIn(
  registry: Registry | undefined,
  fabric: Readonly<Record<string, string>> = {},
): readonly KnownNode[] {
  const nodes = registeredIn(registry);
  return Object.keys(fabric).length === 0
    ? nodes
    : nodes.map((node) => ({ ...node, fabric: fabric[node.id] }));
}

/** Every node asks several times in each pass. */
const registeredIn = lastResult((registry: Registry | undefined): readonly KnownNode[] => {
  const names = new Map(Object.entries(registry?.names ?? {}).map(([name, id]) => [id, name]));
  const addresses = new Map(Object.entries(registry?.addresses ?? {}).map(([ip, id]) => [id, ip]));
  return [...nodeLabels(registry)].map(([id, labels]) => ({
    id,
    labels,
    name: names.get(id),
    address: addresses.get(id),
    fabric: undefined,
  }));
});

/** Pure. */
export function bindsStorage(plan: HomePlan): boolean {
  return plan.act === 'mount' && plan.mount.type === STORAGE && plan.mount.source === STORAGE_HOMES;
}

/** Who must answer on the port of NFS; undefined for other file systems. Pure. */
export function serverOf({ source, type }: HomeSettings['mount']): string | undefined {
  if (!/^nfs4?$/.test(type)) return undefined;
  return /^(?:\[([^\]]+)\]|([^:]+)):\//.exec(source)?.slice(1).find(Boolean);
}

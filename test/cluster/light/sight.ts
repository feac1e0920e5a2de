/** What the scenario sees of one node. Taking it must cost little: it is taken of each node twice a second. */
import type { Member } from '../../../agent/cluster/engine/resources.ts';
import { selfIn } from '../../../agent/cluster/engine/self.ts';
import type { Registry } from '../../../agent/cluster/registry/registry.ts';
import { fingerprint } from '../../../agent/node/identity/keys.ts';
import { CONTROLLER } from '../../../agent/workloads/slurm/node.ts';
import { upgradeIn } from '../../../agent/workloads/upgrade/record.ts';
import type { LightNode } from './node.ts';

export interface Sight {
  readonly number: number;
  readonly id: string;
  /** Of the image that it has booted. */
  readonly build: string;
  readonly conditions: readonly string[];
  /** Fingerprint; absent while it holds two keys. */
  readonly key: string | undefined;
  readonly quorum: boolean;
  /** Absent for a thin node. */
  readonly cluster?: {
    readonly voters: readonly string[];
    readonly leader: string | undefined;
    readonly alive: number;
    /** Nodes with a record, an address and a name. */
    readonly registered: number;
    readonly peers: number;
    readonly holders: Readonly<Record<string, string>>;
    /** The count of its present controller. */
    readonly idleInSlurm: number | undefined;
    readonly upgrade: string | undefined;
  };
}

const COUNTS = new WeakMap<object, number>();
const PRINTS = new WeakMap<Buffer, string>();

export function sightOf(
  { context, conditions }: LightNode,
  number: number,
  build: string,
  isThin: boolean,
): Sight {
  const { get } = context;
  const [key, consensus, registry] = [get('clusterKey'), get('consensus'), get('registry')];
  const own = {
    ...{ number, build, id: selfIn(context)?.identity.id ?? '', quorum: consensus?.quorum ?? false },
    conditions: conditions().map(({ code }) => code),
    key: key && !key.next ? PRINTS.getOrInsertComputed(key.current, fingerprint) : undefined,
  };
  if (isThin) return own;
  const { holders = [], reports } = registry ?? {};
  const report = reports?.[CONTROLLER];
  const cluster = {
    voters: consensus?.voters ?? [],
    leader: consensus?.leader,
    alive: aliveIn(get('gossip')?.members ?? []),
    registered: registry ? registeredIn(registry) : 0,
    peers: get('mesh')?.peers.length ?? 0,
    holders: Object.fromEntries(holders.map(({ role, id }) => [role, id])),
    idleInSlurm: holders.some(({ fence }) => fence === report?.fence)
      ? report?.numbers?.nodes_idle
      : undefined,
    upgrade: upgradeIn(context)?.upgrade.state,
  };
  return { ...own, cluster };
}

function aliveIn(members: readonly Member[]): number {
  return COUNTS.getOrInsertComputed(members, () => members.filter(({ status }) => status === 'alive').length);
}

function registeredIn(registry: Registry): number {
  const { nodes, addresses, names } = registry;
  const count = () => Math.min(nodes.length, Object.keys(addresses).length, Object.keys(names).length);
  return COUNTS.getOrInsertComputed(registry, count);
}

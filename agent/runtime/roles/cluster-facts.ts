import { changedLabels, type Labels } from '../../base/config/labels.ts';
import { slackOf } from '../../base/config/steps.ts';
import type { WorkloadSettings } from '../../base/config/workloads.ts';
import type { Card } from '../../base/records/card.ts';
import { aliveIn } from '../../cluster/discovery/call-node.ts';
import { ownCardOf } from '../../cluster/discovery/own-card.ts';
import type { View } from '../../cluster/engine/controller.ts';
import type { Consensus } from '../../cluster/engine/resources.ts';
import { selfIn } from '../../cluster/engine/self.ts';
import { nodeLabels } from '../../cluster/registry/node-labels.ts';
import type { Holder, Move } from '../../cluster/registry/registry.ts';
import { usualTimers } from '../../cluster/timers/resource.ts';
import { noRolesOn } from '../contract/placement.ts';
import type { Obstacle } from '../contract/workload.ts';

/** What the roles need to know of the node and its cluster at one moment. */
export interface ClusterFacts {
  readonly me: string;
  readonly leaseSeconds: number;
  /** The settings name the timers or the lease. */
  readonly isLeaseSet?: boolean;
  /** How much longer than usual the programs of roles may take. */
  readonly slack: number;
  /** `10.42.0.0/16` */
  readonly range: string;
  /** Whether this node may hold any role. */
  readonly may: true | Obstacle;
  /** Why a worker holds no role, although it runs the workloads of every node. */
  readonly asWorker?: Obstacle | undefined;
  /** For a role that has not been looked at. */
  readonly why: Obstacle;
  readonly quorum: boolean;
  /** There are endpoints of etcd to talk to. */
  readonly reachable: boolean;
  readonly voters: readonly string[];
  readonly alive: readonly string[];
  readonly versions: Card['versions'];
  readonly voterVersions: readonly Card['versions'][];
  readonly holders: readonly Holder[];
  readonly moves: Readonly<Record<string, Move>>;
  readonly workloads: WorkloadSettings;
  /** Workloads of every node that run on this one. */
  readonly running: readonly string[];
  /** Those that will run here once something else is ready. */
  readonly waiting: readonly string[];
  /** Of this node. */
  readonly labels: Labels;
  /** All that are registered, with their labels. */
  readonly nodes: readonly { readonly id: string; readonly labels: Labels }[];
}

export const RESIGNED_ENDED_BY =
  'run systemctl restart node-agent; after a leave, run node-agent join ADDRESS';
const NOT_REACHABLE: Obstacle = {
  reason: 'etcd is not reachable yet',
  endedBy: 'no action needed during startup; otherwise check the voters: node-agent members',
};

const REGISTRY_UNREAD: Obstacle = {
  reason: 'this node has not read the registry yet: its labels are not known',
  endedBy: 'no action needed: etcd answers within seconds',
};

/** @param resigned why this node releases its roles */
export function clusterFactsOf(view: View, resigned: Obstacle | undefined): ClusterFacts | undefined {
  const self = selfIn(view);
  if (self === undefined) return undefined;
  const { identity, settings } = self;
  const consensus = view.get('consensus');
  const timers = view.get('timers') ?? usualTimers(settings);
  const own = versionsOf(view);
  const cards = view.get('cards') ?? [];
  const voters = consensus?.voters ?? [];
  const registry = view.get('registry');
  const may = resigned ?? mayHold(view, identity.id, consensus);
  return {
    me: identity.id,
    leaseSeconds: timers.leaseSeconds,
    isLeaseSet: settings.consensus.timers !== 'auto' || settings.roles.lease !== undefined,
    slack: slackOf(timers),
    range: settings.mesh.range,
    may,
    asWorker: asWorker(view, identity.id),
    why: may === true ? NOT_REACHABLE : may,
    quorum: consensus?.quorum ?? false,
    reachable: (consensus?.endpoints.length ?? 0) > 0,
    voters,
    alive: [...aliveIn(view.get('gossip'))],
    versions: own,
    voterVersions: voters.flatMap((id) => {
      if (id === identity.id) return [own];
      const known = cards.find(({ card }) => card.id === id);
      return known === undefined ? [] : [known.card.versions];
    }),
    holders: registry?.holders ?? [],
    moves: registry?.moves ?? {},
    workloads: settings.workloads,
    running: workloadsIn(view, 'running'),
    waiting: workloadsIn(view, 'waiting'),
    labels: changedLabels(settings.labels, registry?.labels?.[identity.id]),
    nodes: [...nodeLabels(registry)].map(([id, labels]) => ({ id, labels })),
  };
}

function mayHold(view: View, me: string, consensus: Consensus | undefined): true | Obstacle {
  if (consensus === undefined || consensus.place === 'none') {
    return {
      reason: 'this node is not in a cluster yet',
      endedBy: 'run node-agent status to see what it is waiting for',
    };
  }
  const registry = view.get('registry');
  if (registry === undefined) return consensus.endpoints.length === 0 ? NOT_REACHABLE : REGISTRY_UNREAD;
  if (registry.evicted.includes(me)) {
    return { reason: 'this node has been evicted', endedBy: `run node-agent readmit ${me} on another node` };
  }
  if (!view.get('mesh')?.ready) {
    return {
      reason: 'the mesh is not up',
      endedBy: 'no action needed during startup; otherwise see node-agent status',
    };
  }
  const own = view.get('gossip')?.members.find(({ id }) => id === me);
  if (own?.status === 'leaving' || own?.status === 'left') {
    return { reason: 'this node is leaving', endedBy: RESIGNED_ENDED_BY };
  }
  return true;
}

function asWorker(view: View, me: string): Obstacle | undefined {
  const isWorker = view.get('consensus')?.isRelayed || view.get('core')?.includes(me) === false;
  return isWorker ? noRolesOn(ownCardOf(view)?.name ?? me) : undefined;
}

function versionsOf(view: View): Card['versions'] {
  return ownCardOf(view)?.versions ?? { agent: '', image: '', serf: '', etcd: '' };
}

function workloadsIn(view: Pick<View, 'get'>, wanted: 'running' | 'waiting'): string[] {
  return (view.get('workloads') ?? []).filter(({ state }) => state === wanted).map(({ name }) => name);
}

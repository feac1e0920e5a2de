import { expected } from '../../base/errors.ts';
import { clock } from '../../base/host.ts';
import { enabledIds } from '../../cluster/accounts/kept-accounts.ts';
import { allCardsOf } from '../../cluster/discovery/own-card.ts';
import type { FoundCondition } from '../../cluster/engine/controller.ts';
import { until } from '../../runtime/contract/poll.ts';
import type { Role, RoleContext } from '../../runtime/contract/workload.ts';
import { API_ADDRESS, K3S, NAME } from './config.ts';
import { createKube, type Kube } from './kube.ts';
import type { KubeNode } from './kube-answers.ts';
import { followLabels } from './labels.ts';
import { placesIn } from './membership.ts';
import {
  type Found,
  isServerReady,
  newSeats,
  planSeats,
  SERVER,
  type Seats,
  type Situation,
  seatsIn,
  serversIn,
  situationIn,
} from './seats.ts';
import { createLasting, isDown, SERVER_LABEL, summaryOf, troubleWith } from './summary.ts';

const [LOOK_MS, NAMES_MS] = [10_000, 2_000];
/** There may be thousands: while the nodes stay as they are, the pods are listed no more often. */
const PODS_MS = 30_000;

/**
 * The address of Kubernetes' API, on one of its servers that works. Its holder keeps Kubernetes' nodes and servers like
 * those of the cluster.
 */
export function createK3sApi(kubeIn = createKube): Role {
  let kube: Kube | undefined;
  const lasting = createLasting();
  let trouble: readonly FoundCondition[] = [];
  const kubeOf = ({ paths }: Pick<RoleContext, 'paths'>) => {
    kube ??= kubeIn(placesIn(paths).data);
    return kube;
  };
  return {
    name: 'k3s-api',
    placement: 'holder',
    program: K3S,
    serviceAddress: API_ADDRESS,
    hostName: NAME,
    requires: SERVER,
    // Nodes with pods choose their server themselves: see balance.ts.
    isCalm: true,
    units: () => [],
    health: async (context) => isServerReady(context.view) || kubeOf(context).ready(),
    conditions: () => trouble,
    async tend(context, signal) {
      trouble = [];
      let reported = { of: '', atMs: 0 };
      while (!signal.aborted) {
        const names = namesIn(context);
        try {
          const found = await followCluster(context, kubeOf(context));
          const now = { of: JSON.stringify([found, serversIn(context.view)]), atMs: clock.monotonicMs() };
          if (found !== undefined && (now.of !== reported.of || now.atMs - reported.atMs >= PODS_MS)) {
            trouble = await report(context, kubeOf(context), found, lasting);
            reported = now;
          }
        } catch (error) {
          expected(error, 'k3s.', 'etcd.');
        }
        // A machine that was installed again cannot join before its former node is removed.
        await until(async () => namesIn(context) !== names, LOOK_MS, signal, NAMES_MS);
      }
    },
  };
}

function namesIn({ view }: RoleContext): string {
  return JSON.stringify(view.get('registry')?.names);
}

/**
 * Servers, nodes, their labels and the people with access become those of the cluster.
 *
 * @returns its nodes before; undefined while the cluster is not known well enough
 */
async function followCluster(context: RoleContext, kube: Kube): Promise<readonly KubeNode[] | undefined> {
  const found = seatsIn(context.view);
  const registry = context.view.get('registry');
  const self = context.view.get('facts')?.identity;
  // A registry without this node is not whole.
  if (typeof found !== 'object' || registry === undefined || self === undefined || !('id' in self))
    return undefined;
  if (!registry.nodes.some(({ id }) => id === self.id)) return undefined;
  const nodes = await kube.nodes();
  const situation = situationIn(context.view, clock.monotonicMs());
  const { members } = situation;
  await followSeats(context, kube, found, situation, nodes);
  const called = new Map(allCardsOf(context.view).map(({ id, name }) => [id, name]));
  for (const name of departed(nodes, { members, called, names: registry.names })) await kube.removeNode(name);
  await followLabels(kube, nodes, registry);
  if (registry.accounts !== undefined) await kube.revokeAllBut(enabledIds(registry.accounts));
  return nodes;
}

/** Tell all nodes how Kubernetes is. @returns what an operator must end */
async function report(
  { view, report: publish }: RoleContext,
  kube: Kube,
  nodes: readonly KubeNode[],
  lasting: ReturnType<typeof createLasting>,
): Promise<readonly FoundCondition[]> {
  const members = view.get('gossip')?.members ?? [];
  const alive = new Set(members.filter(({ status }) => status === 'alive').map(({ id }) => id));
  const notReady = new Map<string, string>();
  /** Their machines work. */
  const strange: string[] = [];
  for (const { name, id = '', isReady } of nodes) {
    if (isReady) continue;
    if (alive.has(id)) strange.push(name);
    notReady.set(name, alive.has(id) ? await kube.whyNotReady(name) : 'the machine is unreachable');
  }
  const pods = await kube.pods();
  await publish(summaryOf({ nodes, seated: serversIn(view), notReady, pods }));
  const own = pods.some(isDown) ? (await kube.pods('kube-system')).filter(isDown) : [];
  const last = lasting([...strange, ...own.map(({ name }) => name)], clock.monotonicMs());
  return troubleWith(
    [...notReady].filter(([name]) => strange.includes(name) && last.includes(name)),
    own.filter(({ name }) => last.includes(name)),
  );
}

async function followSeats(
  { keep }: RoleContext,
  kube: Kube,
  { seats, revision }: Found,
  situation: Omit<Situation, 'servers'>,
  nodes: readonly KubeNode[],
): Promise<void> {
  const joined = nodes.filter(({ labels }) => SERVER_LABEL in labels).flatMap(({ id }) => id ?? []);
  const { leaves, come } = planSeats({ ...situation, servers: Object.keys(seats.servers) }, joined);
  if (leaves !== undefined) {
    // Its place in the etcd of Kubernetes goes with it, and only then another one may come.
    for (const { name, id } of nodes) if (id === leaves) await kube.removeNode(name);
  }
  if (leaves === undefined && come.length === 0 && seats.begun) return;
  const stay = Object.entries(seats.servers).filter(([id]) => id !== leaves);
  const changed: Seats = {
    ...seats,
    begun: true,
    servers: { ...Object.fromEntries(stay), ...newSeats(come) },
  };
  await keep(SERVER, changed, revision);
}

interface Cluster {
  readonly members: ReadonlySet<string>;
  /** What each calls itself, by id. */
  readonly called: ReadonlyMap<string, string>;
  /** Name to the id of its owner. */
  readonly names: Readonly<Record<string, string>>;
}

/**
 * Nodes of Kubernetes that are no member any more: it left, was evicted, calls itself otherwise, or was installed again,
 * which made it another node under the same name. k3s lets nobody take the name of a node that it knows. Pure.
 */
export function departed(nodes: readonly KubeNode[], { members, called, names }: Cluster): readonly string[] {
  const isGone = (name: string, id: string) =>
    !members.has(id) || (called.get(id) ?? name) !== name || (names[name] ?? id) !== id;
  return nodes.filter(({ name, id }) => id !== undefined && isGone(name, id)).map(({ name }) => name);
}

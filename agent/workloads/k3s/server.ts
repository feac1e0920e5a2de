import { randomBytes } from 'node:crypto';
import { expected } from '../../base/errors.ts';
import { clock } from '../../base/host.ts';
import { ownCardOf } from '../../cluster/discovery/own-card.ts';
import { mayHoldSecrets } from '../../runtime/contract/placement.ts';
import type { NodeContext, NodeWorkload, Obstacle } from '../../runtime/contract/workload.ts';
import { ACCESS, HUB_ACCESS, personSchema, USER_ACCESS } from './access.ts';
import { K3S, k3sUnit, PORTS } from './config.ts';
import { ADMIN_GRANT, HUB_GRANT, userGrant } from './grants.ts';
import { createKube, type Kube } from './kube.ts';
import { answerLeaving, LEAVE, RETURN, SHUTDOWN } from './leaving.ts';
import {
  JOIN,
  keepMembership,
  type Membership,
  markOf,
  mayStart,
  membershipOf,
  placesIn,
  readMembership,
} from './membership.ts';
import { runsPods } from './runs-pods.ts';
import { candidatesIn, isServerReady, SERVER, type Seats, seatsIn, serversIn } from './seats.ts';
import { whyWaiting } from './waiting.ts';

/** The first server may take minutes to unpack and to begin. If it never answers, another node begins. */
const BEGINS_MS = 10 * 60_000;

/** Of a server that was ready, only every third pass asks again: the answer runs dozens of checks. An exit shows at once. */
const READY_MS = 8_000;

const BEGINS: Obstacle = { reason: 'no node has bootstrapped Kubernetes yet', endedBy: 'no action needed' };
const NEWER: Obstacle = {
  reason: 'the list of Kubernetes servers was written by a newer Cluster-OS',
  endedBy: 'upgrade this node to the version of the other nodes',
};
const NO_SERVER: Obstacle = {
  reason: 'no other Kubernetes server answers',
  endedBy: `run node-agent status on another server to see what its ${SERVER} is waiting for`,
};

/**
 * The servers of the one Kubernetes: its API and its own etcd. The cluster's etcd says who they are (`seats.ts`), so that no
 * two begin apart.
 */
export function createK3sServer(kubeIn = createKube, nowMs = clock.monotonicMs): NodeWorkload {
  let kube: Kube | undefined;
  /** While this node is a server. */
  let own: { readonly membership: Membership; readonly seats: Seats; readonly address: string } | undefined;
  let awaited = { cluster: '', sinceMs: 0 };
  let self = '';
  let readyMs = Number.NEGATIVE_INFINITY;
  const pods = runsPods(() => own?.membership);
  const begin = createBeginning();

  function isAbandoned({ cluster, begun, servers }: Seats, { get }: NodeContext['view']): boolean {
    if (begun) return false;
    if (awaited.cluster !== cluster) awaited = { cluster, sinceMs: nowMs() };
    const isMember = get('registry')?.nodes.some(({ id }) => id in servers) ?? true;
    return !isMember || nowMs() - awaited.sinceMs >= BEGINS_MS;
  }

  return {
    name: SERVER,
    placement: 'every',
    program: K3S,
    ...pods,
    coreNodes: serversIn,
    // Snapshots, and the tokens of the servers.
    coreFolders: ['k3s'],
    prepare(context, signal) {
      readyMs = Number.NEGATIVE_INFINITY;
      return pods.prepare(context, signal);
    },
    ports: () => [
      { port: PORTS.api, protocol: 'tcp', audience: 'mesh', summary: 'Kubernetes API', forPods: true },
      {
        port: PORTS.etcd,
        protocol: 'tcp',
        audience: 'mesh',
        summary: 'Kubernetes etcd',
        systemOnly: true,
      },
    ],
    async units(context) {
      const { view, me, address, paths } = context;
      const found = seatsIn(view);
      const before = own?.membership;
      self = me;
      own = undefined;
      if (found === undefined) return begin(context, '0');
      if (found === 'unreadable') return NEWER;
      const { seats, revision } = found;
      if (!(me in seats.servers)) {
        if (isAbandoned(seats, view)) return begin(context, revision);
        const count = Object.keys(seats.servers).length;
        const who = count === 1 ? 'another node is the server' : `${count} other nodes are the servers`;
        return { isElsewhere: true, reason: who, endedBy: 'no action needed' };
      }
      const may = mayStart(context, 'server');
      if (may !== true) return may;
      const name = ownCardOf(view)?.name ?? '';
      const membership = await membershipOf(context, seats, before);
      if (membership === undefined) return NO_SERVER;
      own = { membership, seats, address };
      const { snapshot } = membership;
      return [k3sUnit('server', placesIn(paths), markOf(membership), [name, address], snapshot)];
    },
    async ready(context) {
      const { paths, view } = context;
      if (isServerReady(view) && nowMs() - readyMs < READY_MS) return true;
      kube ??= kubeIn(placesIn(paths).data);
      const answer = await kube.ready();
      if (answer === true) {
        readyMs = nowMs();
        // It has its data by now: if they are removed, it must not begin again with older ones.
        if (own?.membership.snapshot !== undefined) {
          const { snapshot: _, ...membership } = own.membership;
          await keepMembership(paths, membership);
        }
        return true;
      }
      return whyWaiting(context, 'server', answer);
    },
    async isUsed(paths) {
      if ((await readMembership(paths)) === undefined || own?.seats.begun === false) return false;
      kube ??= kubeIn(placesIn(paths).data);
      return kube.isUsed().catch((error) => expected(error, 'k3s.') ?? true);
    },
    answers: {
      [JOIN]: async (asker = '') => {
        // It may lose its place while it asks.
        const isReady = (await kube?.ready()) === true;
        if (own === undefined || !isReady) return {};
        const { cluster, seat, agentToken, serverToken } = own.membership;
        const isServer = asker in own.seats.servers;
        return { cluster, seat, address: own.address, agentToken, ...(isServer ? { serverToken } : {}) };
      },
      ...apiAnswers(
        () => own && kube,
        () => self,
      ),
    },
  };
}

/** Nobody has begun a Kubernetes, or who was to begin is gone. The result takes the revision of the record that it replaces. */
function createBeginning(): (context: NodeContext, revision: string) => Promise<Obstacle> {
  /** A node that has not seen its own record yet proposes again, and must keep the tokens of that record. */
  const proposals = new Map<string, Membership & { readonly seat: string }>();
  return async ({ view, me, keep, paths }, revision) => {
    const consensus = view.get('consensus');
    if (!candidatesIn(view).includes(me) || !consensus?.quorum || consensus.isRelayed) return BEGINS;
    const proposal = proposals.getOrInsertComputed(`${consensus.genesis?.uuid} ${revision}`, () => ({
      cluster: random(8),
      seat: random(8),
      agentToken: random(32),
      serverToken: random(32),
    }));
    // First on the disk: a seat whose node has no tokens would never be taken.
    await keepMembership(paths, proposal);
    const { cluster, seat } = proposal;
    await keep(SERVER, { cluster, servers: { [me]: seat }, begun: false } satisfies Seats, revision);
    return BEGINS;
  };
}

/** What other nodes ask of the API here. An empty answer has them ask another server. */
export function apiAnswers(kubeNow: () => Kube | undefined, self: () => string): NodeWorkload['answers'] {
  const answer =
    (work: (kube: Kube, asker: string, body: unknown) => Promise<unknown>, only?: 'core') =>
    async (asker = self(), body?: unknown, _paths?: unknown, view?: NodeContext['view']) => {
      if (only === 'core' && !(view && mayHoldSecrets(view, asker))) return {};
      const kube = kubeNow();
      return (kube && (await work(kube, asker, body).catch((error) => expected(error, 'k3s.')))) ?? {};
    };
  const moves = [LEAVE, RETURN, SHUTDOWN].map((kind) => [
    kind,
    answer((kube, id) => answerLeaving(kube, id, kind)),
  ]);
  return {
    [ACCESS]: answer((kube) => kube.grant(ADMIN_GRANT), 'core'),
    [HUB_ACCESS]: answer((kube) => kube.grant(HUB_GRANT), 'core'),
    [USER_ACCESS]: answer((kube, _, body) => kube.grant(userGrant(personSchema.parse(body))), 'core'),
    ...Object.fromEntries(moves),
  };
}

function random(bytes: number): string {
  return randomBytes(bytes).toString('hex');
}

import { expected } from '../../base/errors.ts';
import { tcp } from '../../base/host.ts';
import { ownCardOf } from '../../cluster/discovery/own-card.ts';
import { hasCoreSecret } from '../../node/identity/core-secret.ts';
import type { NodeWorkload } from '../../runtime/contract/workload.ts';
import { createAccess } from './access.ts';
import { K3S, k3sUnit, PORTS } from './config.ts';
import { type Membership, markOf, mayStart, membershipOf, placesIn } from './membership.ts';
import { runsPods } from './runs-pods.ts';
import { SERVER, seatsIn } from './seats.ts';
import { whyWaiting } from './waiting.ts';

const ANSWER_MS = 2_000;

/** Runs pods on every node that is no server; servers run them too. */
export function createK3sAgent(): NodeWorkload {
  let own: Membership | undefined;
  const pods = runsPods(() => own);
  const keepAccess = createAccess();
  return {
    name: 'k3s-agent',
    placement: 'every',
    program: K3S,
    ...pods,
    async tend(context, signal) {
      const found = await pods.tend(context, signal);
      // On a full disk pods still run.
      await keepAccess(context, placesIn(context.paths)).catch((error) => expected(error, 'file.', 'disk.'));
      return found;
    },
    // The kubelet starts once a server has accepted the node.
    ready: async (context) =>
      (await tcp.refusal('127.0.0.1', PORTS.kubeletHealth, ANSWER_MS)) === undefined ||
      whyWaiting(context, 'agent', 'the kubelet is not running yet'),
    ports: () => [
      { port: PORTS.kubelet, protocol: 'tcp', audience: 'mesh', summary: 'kubelet', forPods: true },
      { port: PORTS.vxlan, protocol: 'udp', audience: 'mesh', summary: 'pod network (VXLAN)' },
    ],
    async units(context) {
      const { view, me, address, paths } = context;
      const found = seatsIn(view);
      const seats = typeof found === 'object' ? found.seats : undefined;
      if (seats !== undefined && me in seats.servers) {
        return {
          isElsewhere: true,
          reason: 'this node is a Kubernetes server, which also runs pods',
          endedBy: `no action needed: ${SERVER} runs the pods`,
        };
      }
      own = seats?.begun ? await membershipOf(context, seats) : undefined;
      if (own === undefined) {
        return {
          reason: 'no Kubernetes server answers yet',
          endedBy: `wait; if this persists, run node-agent status on a voter to see what ${SERVER} is waiting for`,
        };
      }
      const may = mayStart(context, 'agent');
      if (may !== true) return may;
      const name = ownCardOf(view)?.name ?? '';
      const unit = k3sUnit('agent', placesIn(paths), markOf(own), [name, address]);
      // A former server keeps its database only in an open cluster: see the script `start`.
      const key = view.get('clusterKey')?.current;
      if (key === undefined || !hasCoreSecret(key)) return [unit];
      return [
        { ...unit, environment: { CLUSTEROS_CLOSED: 'yes' }, configDigest: `${unit.configDigest},closed` },
      ];
    },
  };
}

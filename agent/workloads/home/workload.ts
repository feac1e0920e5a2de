import { MOUNT_HOME, SHARED_HOMES } from '../../config/home.ts';
import type { FoundCondition } from '../../engine/controller.ts';
import { tcp } from '../../host.ts';
import { nodeLabels } from '../../registry/node-labels.ts';
import type { NodeContext, NodeWorkload } from '../workload.ts';
import { type HomePlan, type KnownNode, planHome, serverOf } from './plan.ts';

const SERVE = '/usr/lib/clusteros/serve-home';
const PORT = 2049;
const ANSWER_MS = 2_000;

/**
 * The home directories that all nodes share: one node serves them from its state partition, or the lab has them already.
 * The agent itself never enters them, so that a silent server cannot stop it.
 */
export const home: NodeWorkload = {
  name: 'home',
  placement: 'every',
  program: MOUNT_HOME,
  ports: ({ workloads }) =>
    workloads.home.server === ''
      ? []
      : [
          {
            port: PORT,
            protocol: 'tcp',
            audience: 'mesh',
            summary: 'home directories (NFS)',
            boundToMesh: true,
            // NFS believes the user id that a client names.
            systemOnly: true,
          },
        ],
  units(context) {
    const plan = planOf(context);
    if (plan.act === 'none') return { ...why(plan), isElsewhere: true };
    if (plan.act === 'wait') return why(plan);
    if (plan.act === 'serve') {
      const words = [context.address, context.settings.mesh.range];
      return [{ name: 'node-home-server', argv: [SERVE, ...words], configDigest: words.join() }];
    }
    const { source, type, options } = plan.mount;
    return [
      {
        name: 'node-home',
        argv: [MOUNT_HOME],
        environment: { HOME_SOURCE: source, HOME_TYPE: type, HOME_OPTIONS: options },
        configDigest: [type, source, options].join(),
      },
    ];
  },
  async tend(context) {
    const plan = planOf(context);
    const server = plan.act === 'mount' ? serverOf(plan.mount) : undefined;
    if (plan.act !== 'mount' || server === undefined) return [];
    const reason = await tcp.refusal(server, PORT, ANSWER_MS);
    return reason === undefined ? [] : [silent(plan.server ?? server, reason)];
  },
  // The end of a mount waits for no server, but the end of a server for its last requests.
  stopMs: 20_000,
};

function planOf({ settings, me, view }: NodeContext): HomePlan {
  const registry = view.get('registry');
  const names = new Map(Object.entries(registry?.names ?? {}).map(([name, id]) => [id, name]));
  const addresses = new Map(Object.entries(registry?.addresses ?? {}).map(([ip, id]) => [id, ip]));
  const nodes = [...nodeLabels(registry)].map(
    ([id, labels]): KnownNode => ({ id, labels, name: names.get(id), address: addresses.get(id) }),
  );
  return planHome(settings.workloads.home, me, nodes, SHARED_HOMES);
}

function why({ reason, endedBy }: Extract<HomePlan, { reason: string }>) {
  return { reason, endedBy };
}

function silent(server: string, evidence: string): FoundCondition {
  return {
    code: 'home.silent',
    state: 'waiting',
    summary: `the server of the home directories, ${server}, does not answer`,
    evidence: `${evidence}; jobs that use them wait, and new logins have temporary ones`,
    endedBy: `${server}, when it is back: nothing has to be started again`,
  };
}

import type { NodeWorkload, Role, Workload } from '../runtime/contract/workload.ts';
import { createLanAddress } from './gateway/lan-address.ts';
import { createGateway } from './gateway/workload.ts';
import { home } from './home/workload.ts';
import { createJupyterhub } from './jupyterhub/workload.ts';
import { createK3sAgent } from './k3s/agent.ts';
import { createK3sApi } from './k3s/api.ts';
import { createK3sServer } from './k3s/server.ts';
import { nodeMetrics } from './node-metrics/workload.ts';
import { page } from './page/workload.ts';
import { slurmAccounting } from './slurm/accounting/workload.ts';
import { createSlurmController } from './slurm/controller.ts';
import { munge } from './slurm/munge/workload.ts';
import { createSlurmNode } from './slurm/node.ts';

/** All that the cluster runs. */
export const WORKLOADS: readonly Workload[] = [
  page,
  nodeMetrics,
  // Before k3s, which may need a port of it.
  createGateway(),
  createLanAddress(),
  home,
  munge,
  createSlurmController(),
  slurmAccounting,
  createSlurmNode(),
  createJupyterhub(),
  createK3sServer(),
  createK3sAgent(),
  createK3sApi(),
];

/** Those with one holder. */
export const ROLES: readonly Role[] = WORKLOADS.filter((it): it is Role => it.placement === 'holder');

/** Those on every node that may run them, in the order in which they are started. */
export const NODE_WORKLOADS: readonly NodeWorkload[] = WORKLOADS.filter(
  (it): it is NodeWorkload => it.placement === 'every',
);

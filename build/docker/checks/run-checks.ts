/** Runs the checks of the table one after the other: each judges a cluster that no other one is changing. */
import { count } from '../../../agent/base/plural.ts';
import { OperatorError } from '../../errors.ts';
import { clock } from '../../host.ts';
import { askAll, listNodes, noCluster } from '../cluster.ts';
import type { Engine } from '../engine.ts';
import * as whole from './cluster-checks.ts';
import { NODE_FUNCTIONS } from './node-checks.ts';
import { failedFor, type Outcome, skipped } from './outcome.ts';
import * as pods from './pod-checks.ts';
import { orderFor, type Site } from './site.ts';
import * as slurm from './slurm-checks.ts';
import { ALL_CHECKS, CHECKS, type Check, type ClusterKind } from './table.ts';

export interface CheckResult {
  readonly check: Check;
  readonly outcome: Outcome;
  readonly seconds: number;
}

const CLUSTER_FUNCTIONS: Readonly<Record<ClusterKind, (site: Site) => Promise<Outcome>>> = {
  'slurm.version': slurm.version,
  'slurm.munge': slurm.munge,
  'slurm.sinfo': slurm.sinfo,
  'slurm.srun': slurm.srun,
  'slurm.mpi': slurm.mpi,
  'slurm.memory': slurm.memory,
  'pods.nodes': pods.nodes,
  'pods.start': pods.start,
  'pods.network': pods.network,
  'pods.names': pods.names,
  'pods.restart': pods.restart,
  'pods.service': pods.service,
  'pods.logs': pods.logs,
  'pods.exec': pods.exec,
  'pods.forward': pods.forward,
  'pods.replace': pods.replace,
  'cluster.leader': whole.leader,
  'cluster.election': whole.election,
  'cluster.join': whole.join,
  'cluster.partition': whole.partition,
  'cluster.rogue': whole.rogue,
};

interface RunOptions {
  readonly signal: AbortSignal;
  /** Called after each check. @param position 1 for the first */
  readonly onResult: (result: CheckResult, position: number, all: number) => void;
}

/**
 * @param named only these; all that fit the cluster when absent
 * @throws OperatorError `docker.no-cluster`; `interrupted`, after what was changed is as it was
 */
export async function runChecks(
  engine: Engine,
  cluster: string,
  named: readonly Check[] | undefined,
  { signal, onResult }: RunOptions,
): Promise<CheckResult[]> {
  // Not what an earlier run may have left beside them.
  const nodes = (await listNodes(engine, cluster)).filter(({ name }) => /^node\d+$/.test(name));
  if (nodes.length === 0) throw noCluster(cluster);
  const site: Site = { engine, cluster, nodes, signal, seen: await askAll(engine, nodes) };
  const checks = named ?? (pods.serverOf(site) === undefined ? CHECKS : ALL_CHECKS);
  const results: CheckResult[] = [];
  try {
    if (checks.some(({ id }) => id.startsWith('slurm.'))) await slurm.untilSlurmAnswers(site);
    for (const check of checks) {
      const startMs = clock.monotonicMs();
      const outcome = await outcomeOf(site, check);
      const seconds = Number(((clock.monotonicMs() - startMs) / 1000).toFixed(1));
      results.push({ check, outcome, seconds });
      onResult({ check, outcome, seconds }, results.length, checks.length);
    }
    return results;
  } finally {
    if (checks.some(({ id }) => id.startsWith('pods.'))) await pods.endPods(site);
  }
}

async function outcomeOf(site: Site, check: Check): Promise<Outcome> {
  const { nodes, seen } = site;
  if (check.node === undefined) return await judged(site, () => CLUSTER_FUNCTIONS[check.kind](site));
  const node = nodes.find(({ name }) => name === check.node);
  if (node === undefined) return skipped(`this cluster has ${count(nodes.length, 'node')}`);
  const silence = seen.get(node.name);
  const outcome =
    typeof silence === 'string'
      ? failedFor([silence], orderFor(site, 'logs', node.name))
      : await judged(site, () => NODE_FUNCTIONS[check.kind](site, node));
  // A node that is off is the reason for what others lack.
  const off = nodes.find(({ state }) => state !== 'running');
  return off === undefined || outcome.result !== 'failed'
    ? outcome
    : { ...outcome, next: orderFor(site, 'start', off.name) };
}

/** A program that fails or does not end is a finding, unless it was ended by Ctrl-C. */
async function judged(site: Site, check: () => Promise<Outcome>): Promise<Outcome> {
  try {
    return await check();
  } catch (error) {
    if (site.signal.aborted || !(error instanceof OperatorError)) throw error;
    const reason = [error.message, error.evidence].filter(Boolean).join('\n');
    return failedFor([reason], error.fix ?? orderFor(site, 'status'));
  }
}

/**
 * What SLURM's queue costs and gives when agents keep it on three nodes, against the same slurmctld with the same
 * slurm.conf and no agent, on the same containers in one run:
 *
 *   npm run bench:slurm [-- cost|failover|first-job ...] [--json]
 *
 * `cost`: jobs a second, and how long sbatch takes. `failover`: from the power cut of the controller's machine to the first
 * answer. `first-job`: from `cluster up` to the end of a job on all five nodes.
 */
import { loadavg } from 'node:os';
import type { DockerCluster } from '../test/cluster/docker/cluster.ts';
import { slurmCluster } from '../test/cluster/slurm/cluster.ts';
import { seconds, table, verdict } from './figures.ts';
import { type Cost, measureCost } from './slurm-cost.ts';
import { type Failover, measureFailover } from './slurm-failover.ts';
import { type FirstJob, measureFirstJob } from './slurm-first-job.ts';

const AIMS = { throughput: 0.95, p50: 1.1, p99: 1.3, starts: 1.5, firstJob: 1.3 };

const words = process.argv.slice(2);
const json = words.includes('--json');
const parts = words.filter((word) => word !== '--json');
const wants = (part: string) => parts.length === 0 || parts.includes(part);
const say = (line: string) => void (json ? process.stderr : process.stdout).write(`${line}\n`);

const figures: { cost?: Cost; failover?: Failover; firstJob?: FirstJob } = {};
if (wants('first-job')) {
  figures.firstJob = await measureFirstJob();
  say(
    `one cluster after ${seconds(figures.firstJob.clusterMs)} s, a job after ${seconds(figures.firstJob.jobMs)} s`,
  );
}
if (wants('cost')) figures.cost = await onNewCluster(measureCost);
if (wants('failover')) figures.failover = await onNewCluster(measureFailover);
if (json) process.stdout.write(`${JSON.stringify(figures, undefined, 2)}\n`);
else {
  say(`\nload ${loadavg()[0]?.toFixed(1)}`);
  const rows = [...costRows(figures.cost), ...failoverRows(figures.failover), ...jobRows(figures.firstJob)];
  say(table([['what', 'figure', 'aim', ''], ...rows]));
}

/** slurmctld keeps the thousands of jobs of one measurement for minutes. */
async function onNewCluster<T>(
  measure: (cluster: DockerCluster, tell: typeof say) => Promise<T>,
): Promise<T> {
  const { cluster, end } = await slurmCluster('cosbench', '10.97.0.0/16', { timers: 'auto' });
  try {
    return await measure(cluster, say);
  } finally {
    await end();
  }
}

function costRows(cost: Cost | undefined): string[][] {
  if (cost === undefined) return [];
  const { throughput, p50, p99, p99Apart } = cost.ratios;
  const row = (what: string, ratio: number, aim: string, holds: boolean) => [
    `${what}, of plain`,
    ratio.toFixed(2),
    aim,
    verdict(holds),
  ];
  return [
    row('jobs a second', throughput, `at least ${AIMS.throughput}`, throughput >= AIMS.throughput),
    row('sbatch, median', p50, `at most ${AIMS.p50}`, p50 <= AIMS.p50),
    row('sbatch, p99', p99, `at most ${AIMS.p99}`, p99 <= AIMS.p99),
    row(
      'the same, other nodes on idle processors only',
      p99Apart,
      `at most ${AIMS.p99}`,
      p99Apart <= AIMS.p99,
    ),
  ];
}

function failoverRows(it: Failover | undefined): string[][] {
  if (it === undefined) return [];
  const aim = `lease ${seconds(it.leaseMs)} + ${AIMS.starts} x start ${seconds(it.startMs)}`;
  const holds = it.totalMs <= it.leaseMs + AIMS.starts * it.startMs;
  return [['power off to the first answer, s', seconds(it.totalMs), aim, verdict(holds)]];
}

function jobRows(it: FirstJob | undefined): string[][] {
  if (it === undefined) return [];
  const aim = `${AIMS.firstJob} x one cluster ${seconds(it.clusterMs)}`;
  const holds = it.jobMs <= AIMS.firstJob * it.clusterMs;
  return [['cluster up to a job on five nodes, s', seconds(it.jobMs), aim, verdict(holds)]];
}

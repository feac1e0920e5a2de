/**
 * What SLURM's queue costs and gives when agents keep it on three nodes, against the same slurmctld with the same
 * slurm.conf and no agent, on the same containers in one run; with a commit, also beside that one:
 *
 *   npm run bench:slurm [-- cost|failover|first-job ...] [COMMIT] [--json]
 *
 * `cost`: jobs a second, and how long sbatch takes. `failover`: from the power cut of the controller's machine to the first
 * answer. `first-job`: from `cluster up` to the end of a job on all five nodes.
 */
import { loadavg } from 'node:os';
import type { DockerCluster } from '../test/cluster/docker/cluster.ts';
import type * as Rig from '../test/cluster/slurm/cluster.ts';
import { ROOT } from '../test/images.ts';
import { sourcesOf } from './earlier.ts';
import { seconds, table, verdict } from './figures.ts';
import { type Cost, measureCost } from './slurm-cost.ts';
import { type Failover, measureFailover } from './slurm-failover.ts';
import { type FirstJob, measureFirstJob } from './slurm-first-job.ts';

const PARTS = ['cost', 'failover', 'first-job'];
const AIMS = { throughput: 0.95, p50: 1.1, p99: 1.2, starts: 1.5, firstJob: 1.3 };
/** As a share of e3b34e43's. */
const BESIDE = { failover: 0.5, firstJob: 0.4 };
const FIRST_JOBS = 3;

interface Figures {
  cost?: Cost;
  failover?: Failover;
  firstJob?: FirstJob | undefined;
}

const json = process.argv.includes('--json');
const words = process.argv.slice(2).filter((word) => word !== '--json');
const parts = words.filter((word) => PARTS.includes(word));
const commit = words.find((word) => !PARTS.includes(word));
const wants = (part: string) => parts.length === 0 || parts.includes(part);
const say = (line: string) => void (json ? process.stderr : process.stdout).write(`${line}\n`);

await using made = new AsyncDisposableStack();
const [today, earlier]: [Figures, Figures] = [{}, {}];
const sides = [
  ...(commit === undefined
    ? []
    : [{ name: commit, sources: await sourcesOf(commit, made), figures: earlier }]),
  { name: 'today', sources: ROOT, figures: today },
];
if (wants('first-job')) await measureFirstJobs();
for (const { name, sources, figures } of sides) {
  const tell = (line: string) => say(`${name}: ${line}`);
  if (wants('cost')) figures.cost = await onNewCluster(sources, (cluster) => measureCost(cluster, tell));
  if (wants('failover'))
    figures.failover = await onNewCluster(sources, (cluster) => measureFailover(cluster, tell));
}
if (json) process.stdout.write(`${JSON.stringify({ ...today, ...(commit && { earlier }) }, undefined, 2)}\n`);
else {
  say(`\nload ${loadavg()[0]?.toFixed(1)}`);
  const rows = [...costRows(), ...failoverRows(), ...jobRows()];
  const all = [['what', commit ?? '', 'today', 'aim', ''], ...rows];
  say(table(all.map((row) => (commit === undefined ? row.toSpliced(1, 1) : row))));
}

/** In turns, so that both meet the same load; of each the middle one. */
async function measureFirstJobs(): Promise<void> {
  const rounds = sides.map((): FirstJob[] => []);
  for (let round = 0; round < FIRST_JOBS; round += 1) {
    for (const [at, { name, sources }] of sides.entries()) {
      const it = await measureFirstJob(sources);
      say(`${name}: one cluster after ${seconds(it.clusterMs)} s, a job after ${seconds(it.jobMs)} s`);
      rounds[at]?.push(it);
    }
  }
  for (const [at, { figures }] of sides.entries())
    figures.firstJob = rounds[at]?.toSorted((a, b) => a.jobMs - b.jobMs)[Math.floor(FIRST_JOBS / 2)];
}

/** slurmctld keeps the thousands of jobs of one measurement for minutes. */
async function onNewCluster<T>(sources: string, measure: (cluster: DockerCluster) => Promise<T>): Promise<T> {
  const { slurmCluster }: typeof Rig = await import(`${sources}/test/cluster/slurm/cluster.ts`);
  const { cluster, end } = await slurmCluster('cosbench', '10.97.0.0/16', { timers: 'auto' });
  try {
    return await measure(cluster);
  } finally {
    await end();
  }
}

function costRows(): string[][] {
  const { cost } = today;
  if (cost === undefined) return [];
  const row = (what: string, ratio: keyof Cost['ratios'], aim: number, isLeast = false) => [
    `${what}, of plain`,
    earlier.cost?.ratios[ratio].toFixed(2) ?? '',
    cost.ratios[ratio].toFixed(2),
    `${isLeast ? 'at least' : 'at most'} ${aim}`,
    verdict(isLeast ? cost.ratios[ratio] >= aim : cost.ratios[ratio] <= aim),
  ];
  return [
    row('jobs a second', 'throughput', AIMS.throughput, true),
    row('sbatch, median', 'p50', AIMS.p50),
    row('sbatch, p99', 'p99', AIMS.p99),
    row('the same, other nodes on idle processors only', 'p99Apart', AIMS.p99),
  ];
}

function failoverRows(): string[][] {
  const it = today.failover;
  if (it === undefined) return [];
  const aim = `lease ${seconds(it.leaseMs)} + ${AIMS.starts} x start ${seconds(it.startMs)}`;
  const holds = it.totalMs <= it.leaseMs + AIMS.starts * it.startMs;
  const what = 'power off to the first answer, s';
  return timeRows([what, aim, verdict(holds)], earlier.failover?.totalMs, it.totalMs, BESIDE.failover);
}

function jobRows(): string[][] {
  const it = today.firstJob;
  if (it === undefined) return [];
  const aim = `${AIMS.firstJob} x one cluster ${seconds(it.clusterMs)}`;
  const holds = it.jobMs <= AIMS.firstJob * it.clusterMs;
  const what = 'cluster up to a job on five nodes, s';
  return timeRows([what, aim, verdict(holds)], earlier.firstJob?.jobMs, it.jobMs, BESIDE.firstJob);
}

function timeRows([what = '', ...aim]: string[], beforeMs: number | undefined, ms: number, share: number) {
  if (beforeMs === undefined) return [[what, '', seconds(ms), ...aim]];
  return [
    [what, seconds(beforeMs), seconds(ms), ...aim],
    [
      `the same, of ${commit}`,
      '',
      (ms / beforeMs).toFixed(2),
      `at most ${share}`,
      verdict(ms <= share * beforeMs),
    ],
  ];
}

import { clock } from '../build/host.ts';
import type { DockerCluster } from '../test/cluster/docker/cluster.ts';
import type { DockerMachine } from '../test/cluster/docker/machine.ts';
import { holderOf } from '../test/cluster/leadership.ts';
import { queueOn } from '../test/cluster/slurm/ledger.ts';
import { eventually } from '../test/cluster/waits.ts';
import { median } from './figures.ts';
import { plainly } from './slurm-plain.ts';

const TURNS = 3;
/** In each turn. */
const [JOBS, SUBMISSIONS] = [334, 500];
const LONG = { timeoutMs: 900_000 };
const SOON = { deadlineMs: 900_000, everyMs: 100 };

interface Figures {
  /** Of an array of jobs that do nothing. */
  readonly jobsPerSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  /** While the other nodes use only idle processors: real ones have their own. NaN where the kernel cannot do that. */
  readonly p99ApartMs: number;
}

export interface Cost {
  readonly kept: readonly Figures[];
  readonly plain: readonly Figures[];
  /** Medians with copies on other nodes, as a part of those of a plain slurmctld. */
  readonly ratios: Readonly<Record<'throughput' | 'p50' | 'p99' | 'p99Apart', number>>;
}

/** What copies on other nodes cost, by turns on the same containers. */
export async function measureCost(cluster: DockerCluster, say: (line: string) => void): Promise<Cost> {
  const [kept, plain]: [Figures[], Figures[]] = [[], []];
  const keep = async () => {
    kept.push(await measured(cluster, await holderOf(cluster.machines, 'slurm-controller')));
    say(`kept on three nodes: ${words(kept.at(-1))}`);
  };
  const leave = async () => {
    const holder = await holderOf(cluster.machines, 'slurm-controller');
    plain.push(await plainly(cluster, holder, () => measured(cluster, holder)));
    say(`plain slurmctld:     ${words(plain.at(-1))}`);
  };
  for (let turn = 0; turn < TURNS; turn += 1) {
    // slurmctld remembers ended jobs for minutes, so the second one of a turn has more of them.
    for (const measure of turn % 2 === 0 ? [keep, leave] : [leave, keep]) await measure();
  }
  const ratio = (of: (it: Figures) => number) => median(kept.map(of)) / median(plain.map(of));
  const ratios = {
    throughput: ratio((it) => it.jobsPerSecond),
    p50: ratio((it) => it.p50Ms),
    p99: ratio((it) => it.p99Ms),
    p99Apart: ratio((it) => it.p99ApartMs),
  };
  return { kept, plain, ratios };
}

async function measured({ machines }: DockerCluster, on: DockerMachine): Promise<Figures> {
  const startMs = clock.monotonicMs();
  await on.must(['sbatch', '--output=/dev/null', '--mem=10', `--array=1-${JOBS}`, '--wrap=true'], LONG);
  // `sbatch --wait` polls too rarely to measure their end.
  await on.must(['sh', '-c', 'while squeue --noheader | grep -q .; do sleep 0.2; done'], LONG);
  const jobsPerSecond = (JOBS * 1_000) / (clock.monotonicMs() - startMs);
  const shared = await submissions(on);
  const others = machines.filter((machine) => machine !== on);
  const p99ApartMs = (await setIdle(others, 1)) ? (await submissions(on)).p99Ms : Number.NaN;
  await setIdle(others, 0);
  await on.must(['scancel', '--user=root'], LONG);
  await eventually('an empty queue', async () => (await queueOn(on)).length === 0, SOON);
  return { jobsPerSecond, ...shared, p99ApartMs };
}

/** `cpu.idle` of their control groups (Linux 5.15). @returns whether it was set */
async function setIdle(machines: readonly DockerMachine[], value: 0 | 1): Promise<boolean> {
  const argv = ['sh', '-c', `cd /sys/fs/cgroup; [ ! -d cpu ] || cd cpu; echo ${value} >cpu.idle`];
  return (await Promise.all(machines.map((machine) => machine.exec(argv)))).every(({ code }) => code === 0);
}

async function submissions(on: DockerMachine): Promise<Pick<Figures, 'p50Ms' | 'p99Ms'>> {
  // In one shell, so that starting a program in a container is not measured. The receipt of a file costs more.
  const loop = `printf '#!/bin/sh\\n' >/tmp/job.sh
    for i in $(seq ${SUBMISSIONS / 2}); do for job in --wrap=true /tmp/job.sh; do a=$(date +%s%N)
    sbatch --parsable --hold --output=/dev/null --mem=10 $job >/dev/null; echo $(($(date +%s%N) - a)); done; done`;
  const times = (await on.must(['bash', '-c', loop], LONG))
    .trim()
    .split('\n')
    .map((ns) => Number(ns) / 1e6);
  const sorted = times.toSorted((a, b) => a - b);
  const at = (share: number) => sorted[Math.floor(sorted.length * share)] ?? Number.NaN;
  return { p50Ms: at(0.5), p99Ms: at(0.99) };
}

function words(figures: Figures | undefined): string {
  return Object.entries(figures ?? {})
    .map(([name, value]) => `${name} ${value.toFixed(1)}`)
    .join(', ');
}

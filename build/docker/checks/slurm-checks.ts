/** What `cluster test` runs with SLURM, as its users do. */
import type { RunningNode } from '../cluster.ts';
import { failedFor, type Outcome, skipped } from './outcome.ts';
import { has, inside, lastObjection, onNode, othersOf, type Site, saidBy } from './site.ts';

const PARTITION = 'all';
/** For nodes that have just started to be idle, and for a job to be started. */
const LIMIT_MS = 90_000;
const LIMITS = ['--partition', PARTITION, '--time', '1', '--immediate=60'];
const JOB = ['srun', ...LIMITS];

/** A cluster that has just formed needs a moment more for SLURM. What is wrong after that, the checks say. */
export async function untilSlurmAnswers(site: Site): Promise<void> {
  const [first] = site.nodes;
  if (first === undefined || !(await has(site, first, 'sinfo'))) return;
  await lastObjection(site, LIMIT_MS, async () => {
    const shown = await onNode(site, first, ['sinfo', '--noheader']);
    return shown.exitCode === 0 ? undefined : saidBy(shown);
  });
}

export const version = withSlurm(async (site, first) => {
  const versions = new Map<string, string>();
  for (const node of site.nodes)
    versions.set(node.name, saidBy(await onNode(site, node, ['sinfo', '--version'])));
  const alike = new Set(versions.values()).size === 1;
  const reasons = alike ? [] : [...versions].map(([name, said]) => `${name}: ${said}`);
  return failedFor(reasons, inside(site, first, 'sinfo --version'));
});

export const munge = withSlurm(async (site, first) => {
  const reasons: string[] = [];
  for (const node of site.nodes) {
    const credential = await onNode(site, node, ['munge', '--no-input']);
    if (credential.exitCode !== 0) {
      reasons.push(`${node.name} cannot create a munge credential: ${saidBy(credential)}`);
      continue;
    }
    const refused = await Promise.all(
      othersOf(site, node).map(async (other) => {
        const read = await onNode(site, other, ['unmunge'], { input: credential.stdout });
        return read.exitCode === 0
          ? []
          : [`${other.name} rejects the munge credential of ${node.name}: ${saidBy(read)}`];
      }),
    );
    reasons.push(...refused.flat());
  }
  return failedFor(reasons, inside(site, first, 'sh -c "munge -n | unmunge"'));
});

export const sinfo = withSlurm(async (site, first) => {
  const argv = ['sinfo', '--noheader', '--Node', '--partition', PARTITION, '--format', '%N %T'];
  const reason = await lastObjection(site, LIMIT_MS, async () => {
    const shown = await onNode(site, first, argv);
    if (shown.exitCode !== 0) return saidBy(shown);
    const names = site.nodes.map(({ name }) => name);
    return busyNodes(shown.stdout, names).join('\n') || undefined;
  });
  return failedFor(reason === undefined ? [] : [reason], inside(site, first, 'sinfo --list-reasons'));
});

/** Nodes that sinfo does not show as idle. Pure. @param shown `NAME STATE`, a node a line */
export function busyNodes(shown: string, names: readonly string[]): string[] {
  const states = new Map(shown.split('\n').map((line) => line.trim().split(/\s+/) as [string, string]));
  return names
    .filter((name) => states.get(name) !== 'idle')
    .map((name) => `${name} is ${states.get(name) ?? 'unknown to SLURM'}`);
}

export const srun = withSlurm(async (site, first) => {
  const reasons: string[] = [];
  for (const { name } of site.nodes) {
    const job = await onNode(site, first, [...JOB, '--nodelist', name, 'hostname'], { timeoutMs: LIMIT_MS });
    if (job.exitCode !== 0 || job.stdout.trim() !== name) reasons.push(`on ${name}: ${saidBy(job)}`);
  }
  return failedFor(reasons, inside(site, first, 'squeue'));
});

/** Each process says how many there are: started without the right plugin, each would be alone and succeed. */
const MPI_PROGRAM = `#include <mpi.h>
#include <stdio.h>
int main(int argc, char **argv) {
  int size, rank, sum = 0;
  MPI_Init(&argc, &argv);
  MPI_Comm_size(MPI_COMM_WORLD, &size);
  MPI_Comm_rank(MPI_COMM_WORLD, &rank);
  rank += 1;
  MPI_Allreduce(&rank, &sum, 1, MPI_INT, MPI_SUM, MPI_COMM_WORLD);
  printf("%d processes, sum %d\\n", size, sum);
  MPI_Finalize();
  return 0;
}
`;
const MPI_FILE = '/var/tmp/clusteros-check-mpi';
/** Processes of each find each other in their own way, and each has its own mpirun. */
const MPI_FAMILIES = ['openmpi', 'mpich'];
const AS_ROOT = ['env', 'OMPI_ALLOW_RUN_AS_ROOT=1', 'OMPI_ALLOW_RUN_AS_ROOT_CONFIRM=1'];

export const mpi = withSlurm(async (site, first) => {
  const [one, two] = site.nodes;
  if (one === undefined || two === undefined) return skipped('this cluster has one node');
  const installed = await Promise.all(MPI_FAMILIES.map((family) => has(site, one, `mpicc.${family}`)));
  const families = MPI_FAMILIES.filter((_, index) => installed[index]);
  if (families.length === 0) return skipped('this image has no mpi layer');
  const reasons: string[] = [];
  try {
    for (const family of families) reasons.push(...(await mpiTrouble(site, [one, two], family)));
    return failedFor(reasons, inside(site, first, 'srun --mpi=list'));
  } finally {
    for (const { container } of [one, two])
      await site.engine.try(['exec', container, 'rm', '--force', MPI_FILE], { signal: undefined });
  }
});

/** Build the program on both nodes, and start it as users do: by srun, and by mpirun in an allocation. */
async function mpiTrouble(
  site: Site,
  pair: readonly [RunningNode, RunningNode],
  family: string,
): Promise<string[]> {
  for (const node of pair) {
    const argv = [`mpicc.${family}`, '-x', 'c', '-', '-o', MPI_FILE];
    const built = await onNode(site, node, argv, { input: MPI_PROGRAM });
    if (built.exitCode !== 0)
      return [`${node.name} cannot build the ${family} test program: ${saidBy(built)}`];
  }
  const on = [...LIMITS, '--nodes', '2', '--ntasks', '2', '--nodelist', pair.map(({ name }) => name).join()];
  const ways = {
    srun: ['srun', ...on, MPI_FILE],
    mpirun: [...AS_ROOT, 'salloc', '--quiet', ...on, `mpirun.${family}`, MPI_FILE],
  };
  const reasons: string[] = [];
  for (const [way, argv] of Object.entries(ways)) {
    const job = await onNode(site, pair[0], argv, { timeoutMs: LIMIT_MS });
    const whole = job.stdout.split('\n').filter((line) => line === '2 processes, sum 3').length === 2;
    if (job.exitCode !== 0 || !whole)
      reasons.push(`${family} with ${way}: expected 2 processes that reach each other: ${saidBy(job)}`);
  }
  return reasons;
}

/** Holds 256 MB for a moment, and no more should nothing stop it. */
const GREEDY = 'head -c 256M /dev/zero | tail -n 1 >/dev/null';

export const memory = withSlurm(async (site, first) => {
  const inLimit = (program: string) =>
    onNode(site, first, [...JOB, '--mem', '64M', 'bash', '-o', 'pipefail', '-c', program], {
      timeoutMs: LIMIT_MS,
    });
  const [modest, greedy] = [await inLimit('true'), await inLimit(GREEDY)];
  const reasons = modest.exitCode === 0 ? [] : [`a job within its limit failed: ${saidBy(modest)}`];
  if (greedy.exitCode === 0) reasons.push('a job that requested 64 MB used 256 MB and was not killed');
  return failedFor(reasons, inside(site, first, 'scontrol show config'));
});

/** A check for an image with SLURM, asked from the first node. */
function withSlurm(
  check: (site: Site, first: RunningNode) => Promise<Outcome>,
): (site: Site) => Promise<Outcome> {
  return async (site) => {
    const [first] = site.nodes;
    if (first === undefined || !(await has(site, first, 'sinfo')))
      return skipped('this image has no slurm layer');
    return await check(site, first);
  };
}

#!/usr/bin/env bash
# MPICH 4.2.1 under SLURM 24.11.5 with its plugin pmix (Debian 13): each process of a program is alone.
#
# Guess:  `srun --mpi=pmix --ntasks=2` starts one program of two processes, or fails: MPICH of Debian speaks PMI-2.
# Seen:   two programs with one process each: both have rank 0 of 1, do all of the work, and exit with 0. Nothing is
#         reported. If they write a file, both write the same one.
# Why:    MPICH looks for PMI_FD or PMI_PORT in the environment, which SLURM's pmi2 sets and its pmix does not; without
#         them it takes itself for a program started by hand.
# Ours:   srun starts programs that are linked with libmpich by pmi2 (agent/workloads/slurm/cli_filter.lua.in).
#
# Needs what two-slurm-nodes.sh says. Fails when the behaviour is another one.
set -euo pipefail
. "$(dirname "$0")/two-slurm-nodes.sh"
make_nodes mpich=4.3.0+really4.2.1-1 libmpich-dev=4.3.0+really4.2.1-1

cat >"$work/root/rank.c" <<'C'
#include <mpi.h>
#include <stdio.h>
int main(int argc, char **argv) {
  int rank, size;
  MPI_Init(&argc, &argv);
  MPI_Comm_rank(MPI_COMM_WORLD, &rank);
  MPI_Comm_size(MPI_COMM_WORLD, &size);
  printf("rank %d of %d\n", rank, size);
  return MPI_Finalize();
}
C
seen=$(on_two_nodes '
  mpicc.mpich /rank.c -o /rank
  for plugin in pmix pmi2; do
    timeout 60 srun --quiet --mpi="$plugin" --nodes=2 --ntasks=2 /rank >/out 2>/err && code=0 || code=$?
    echo "$plugin: $(sort /out | paste -sd ,), exit code $code, $([ -s /err ] && cat /err || echo nothing else)"
  done')
printf 'MPICH 4.2.1, SLURM 24.11.5:\n%s\n' "$seen"
if [ "$seen" != 'pmix: rank 0 of 1,rank 0 of 1, exit code 0, nothing else
pmi2: rank 0 of 2,rank 1 of 2, exit code 0, nothing else' ]; then
  echo 'changed: it was "rank 0 of 1" twice under pmix, without an error, and two ranks under pmi2'
  exit 1
fi
echo 'as found: under pmix each process is alone, without a word'

#!/usr/bin/env bash
# mpirun of Open MPI 5.0.7 (PRRTE 3.0.8) with SLURM 24.11.5, both of Debian 13: it hangs inside a step of srun.
#
# Guess:  mpirun starts its daemons by `srun --external-launcher`, as it must from SLURM 23.11 on.
# Seen:   it leaves the option out. The step of its daemons then waits for the processors that the step around it has:
#         forever. Two mpirun side by side in one allocation run one after the other for the same reason.
# Why:    it reads the version from the seventh letter of what `srun --version` says, after "slurm ". Debian's says
#         "slurm-wlm 24.11.5", which makes it version 0. PRRTE 3.0.9 looks for the blank.
# Ours:   plm_slurm_args in /etc/openmpi/prte-mca-params.conf has the option (image-layers/mpi/).
#
# Needs what two-slurm-nodes.sh says. Fails when the behaviour is another one.
set -euo pipefail
. "$(dirname "$0")/two-slurm-nodes.sh"
make_nodes openmpi-bin=5.0.7-1

seen=$(on_two_nodes '
  srun --version
  for option in "" "--prtemca plm_slurm_args --external-launcher"; do
    salloc --quiet --nodes=2 srun --nodes=2 --mpi=none sh -c "
      [ \$SLURM_PROCID = 0 ] || exit 0
      timeout --signal=KILL 20 mpirun $option hostname" >/out 2>/err && code=0 || code=$?
    echo "mpirun${option:+ $option}: $(sort /out | paste -sd ,), exit code $code"
  done')
printf '%s\n' "$seen"
if [ "$seen" != 'slurm-wlm 24.11.5
mpirun: , exit code 137
mpirun --prtemca plm_slurm_args --external-launcher: one,two, exit code 0' ]; then
  echo 'changed: mpirun hung (exit code 137), and ran on both nodes with the option'
  exit 1
fi
echo 'as found: mpirun hangs unless it is given the option that it should give'

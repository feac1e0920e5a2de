import { PORTS } from '../agent/workloads/slurm/config.ts';
import type { Layer } from './layer.ts';

const [FIRST_PORT = 0, LAST_PORT = 0] = PORTS.jobs.split('-').map(Number);

/**
 * Not on Ubuntu 24.04: its MPICH is built for PMIx, which its own mpirun does not speak. Each process is "rank 0 of 1"
 * and exits with 0 (https://bugs.launchpad.net/ubuntu/+source/mpich/+bug/2072338).
 */
const MPICH = ['libmpich-dev', 'mpich'];

/** For jobs of many processes, and for building them on any node. */
export const mpi: Layer = {
  name: 'mpi',
  summary: 'Open MPI, MPICH and compilers',
  packages: {
    all: ['g++', 'gfortran', 'libopenmpi-dev', 'make', 'openmpi-bin'],
    'debian-12': MPICH,
    'debian-13': MPICH,
    'ubuntu-26.04': MPICH,
  },
  files: [
    // Read by the libraries of Open MPI, and by mpirun of version 4.
    {
      path: '/etc/openmpi/openmpi-mca-params.conf',
      mode: 0o644,
      text: `# Processes on different nodes meet over the mesh alone: not every network of a machine leads to the others.
# With lo beside it a process calls 127.0.0.1 for one on another node, and the first message never arrives.
btl_tcp_if_include = wg0
oob_tcp_if_include = wg0
# The firewall opens these for jobs. Open MPI would begin at 1024.
btl_tcp_port_min_v4 = ${FIRST_PORT}
btl_tcp_port_range_v4 = ${LAST_PORT - FIRST_PORT + 1}
`,
    },
    // Read by mpirun of Open MPI 5, which is PRRTE, and by nothing else.
    {
      path: '/etc/openmpi/prte-mca-params.conf',
      mode: 0o644,
      text: `prte_if_include = wg0
# PRRTE gives srun this option from SLURM 23.11 on, and takes Debian's "slurm-wlm 24.11.5" for version 0. Without it
# mpirun waits forever inside a step of srun, and a second mpirun in an allocation waits for the first.
plm_slurm_args = --external-launcher
`,
    },
    // MPICH sends by UCX, which takes any network that it finds.
    { path: '/etc/ucx/ucx.conf', mode: 0o644, text: 'UCX_NET_DEVICES=wg0\n' },
  ],
  links: [],
  units: [],
  removes: [],
};

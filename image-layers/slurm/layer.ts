import { defineLayer } from '../folder.ts';

/** The batch system. The agent starts all of it: what packages would start at boot is masked. */
export const slurm = defineLayer(new URL('./files', import.meta.url), {
  name: 'slurm',
  summary: 'SLURM and munge, with their units',
  // Its SLURM (22.05) supports neither a controller under systemd nor dynamic nodes as this one does.
  notOn: ['debian-12'],
  packages: {
    all: ['munge', 'slurm-client', 'slurmctld', 'slurmd'],
    // Its plugins open this library, and the package does not ask for it.
    'ubuntu-24.04': ['libpmix2t64'],
  },
  insecure: [{ name: 'slurmctld', version: '24.11.5-4', fixedIn: 'trixie-security' }],
  programs: ['sbatch', 'scancel', 'scontrol', 'sinfo', 'squeue'],
  units: [
    { unit: 'munge.service', state: 'masked' },
    { unit: 'slurmctld.service', state: 'masked' },
    { unit: 'slurmd.service', state: 'masked' },
  ],
  users: ['clusteros-munge'],
});

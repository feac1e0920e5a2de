import { defineLayer } from '../folder.ts';

/** What SLURM remembers of jobs that ended. slurmdbd takes it in, and keeps it in a database of its own. */
export const accounting = defineLayer(new URL('./files', import.meta.url), {
  name: 'accounting',
  summary: 'slurmdbd and MariaDB: sacct, fair share and limits',
  notOn: ['debian-12'],
  // Not mariadb-server: all that it adds is a server that starts with the machine.
  packages: { all: ['mariadb-client', 'mariadb-server-core', 'slurmdbd'] },
  programs: ['sacctmgr'],
  units: [{ unit: 'slurmdbd.service', state: 'masked' }],
  users: ['clusteros-database'],
});

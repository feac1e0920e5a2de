import { defineLayer } from '../folder.ts';

/** Accounts reach a node by SSH only while they have a job there, and the session is a part of that job. */
export const jobLogins = defineLayer(new URL('./files', import.meta.url), {
  name: 'job_logins',
  summary: 'SSH only to login nodes, and to nodes with a job of the account',
  notOn: ['debian-12'],
  packages: { all: ['libpam-slurm-adopt'] },
});

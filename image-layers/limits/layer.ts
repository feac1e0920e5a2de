import { defineLayer } from '../folder.ts';

/**
 * What accounts run outside jobs cannot take a node down. build/rootfs/hooks/customize has PAM call limit-session.
 *
 * Not pam_systemd: it starts a service manager for each user, which reads the home directory and so waits for a silent file
 * server, and it takes sessions out of the job that pam_slurm_adopt put them in.
 */
export const limits = defineLayer(new URL('./files', import.meta.url), {
  name: 'limits',
  summary: 'memory and process limits of logins, and memory kept for the system',
  packages: {},
});

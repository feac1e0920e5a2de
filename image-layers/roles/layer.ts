import { DEFAULT_SETTINGS } from '../../agent/base/config/settings.ts';
import { defineLayer } from '../folder.ts';

/** The time that a node gets to shut down: it waits for its jobs, gives them 30 s (KillWait), and its units 90 s. */
export const STOP_SECONDS = DEFAULT_SETTINGS.shutdown.wait + 30 + 90;

/**
 * What moves from node to node with its lease. None of it outlives that lease.
 *
 * - `await-lease FILE` exits when the lease in the file is over, or cannot be read. It starts no process while it waits, and
 *   looks once a second, since timers do not count the sleep of a machine.
 * - 50-clusteros-drain.conf: jobs and pods run in scopes, which systemd would end at once. A name that ends in a dash is a
 *   prefix: systemd.unit(5).
 */
export const roles = defineLayer(new URL('./files', import.meta.url), {
  name: 'roles',
  summary: 'the status page on the service address',
  packages: {},
});

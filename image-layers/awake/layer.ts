import { defineLayer } from '../folder.ts';

const SLEEP_TARGETS = ['sleep', 'suspend', 'hibernate', 'hybrid-sleep', 'suspend-then-hibernate'];

/**
 * A node that sleeps has failed, as far as its cluster can tell. The power key still shuts it down.
 *
 * - logind.conf.d: masked targets alone would leave logind trying to suspend, again and again, while a lid is closed.
 */
export const awake = defineLayer(new URL('./files', import.meta.url), {
  name: 'awake',
  summary: 'no sleep, whatever lids and keys say',
  packages: {},
  units: SLEEP_TARGETS.map((name) => ({ unit: `${name}.target`, state: 'masked' })),
});

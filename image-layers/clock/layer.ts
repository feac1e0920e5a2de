import { defineLayer } from '../folder.ts';

/**
 * munge needs clocks that agree. See docs/guides/time.md.
 *
 * - The agent writes chrony's sources to /run/clusteros/time. Where that folder is missing, it leaves the time alone.
 * - The agent touches /usr/lib/clock-epoch: at boot systemd advances a clock that is earlier than this file (systemd(1)).
 * - The AppArmor profile of the package includes local/usr.sbin.chronyd, on a node that was given AppArmor.
 */
export const clock = defineLayer(new URL('./files', import.meta.url), {
  name: 'clock',
  summary: 'time synchronisation',
  packages: { all: ['chrony'] },
  programs: ['chronyd'],
});

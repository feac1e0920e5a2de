import { defineLayer } from '../folder.ts';

/** People see only their own processes and jobs. The agent and the hub look for the unit's file. */
export const privacy = defineLayer(new URL('./files', import.meta.url), {
  name: 'privacy',
  summary: "hides other users' processes and jobs",
  packages: {},
  units: [{ unit: 'clusteros-privacy.service', state: 'enabled', wantedBy: 'multi-user.target' }],
});

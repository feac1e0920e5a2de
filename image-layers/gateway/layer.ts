import { defineLayer } from '../folder.ts';

/** What the LAN reaches of the cluster, on every node. */
export const gateway = defineLayer(new URL('./files', import.meta.url), {
  name: 'gateway',
  summary: 'HAProxy, for the services that the settings expose to the LAN',
  packages: { all: ['haproxy', 'iputils-arping', 'libndp-tools'] },
  // It would run with the package's configuration.
  units: [{ unit: 'haproxy.service', state: 'masked' }],
  users: ['clusteros-gateway'],
});

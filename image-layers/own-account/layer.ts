import { defineLayer } from '../folder.ts';

/** People change their own account through a socket: see agent/interface/cli/account-service.ts. */
export const ownAccount = defineLayer(new URL('./files', import.meta.url), {
  name: 'own-account',
  summary: 'passwd and chsh for the accounts of the cluster',
  packages: {},
  units: [{ unit: 'clusteros-account.socket', state: 'enabled', wantedBy: 'sockets.target' }],
});

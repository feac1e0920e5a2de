import { defineLayer } from '../folder.ts';

/** Accounts of the cluster: the agent writes them to /etc/userdb, and this has the system use them. */
export const accounts = defineLayer(new URL('./files', import.meta.url), {
  name: 'accounts',
  summary: 'names, SSH keys and rights of the accounts of the cluster',
  // It depends on libnss-systemd, but not in Debian 12.
  packages: { all: ['systemd-userdbd'], 'debian-12': ['libnss-systemd'] },
  // The shell of accounts, and what hashes their passwords.
  programs: ['/bin/bash', '/usr/bin/perl'],
  modes: { '/etc/sudoers.d/20-clusteros-accounts': 0o440 },
  // Programs read the records themselves (nss-systemd(8)): faster, and one service less.
  units: [{ unit: 'systemd-userdbd.socket', state: 'masked' }],
});

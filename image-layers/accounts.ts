import type { Layer } from './layer.ts';

/** Accounts of the cluster: the agent writes them to /etc/userdb, and this has the system use them. */
export const accounts: Layer = {
  name: 'accounts',
  summary: 'names, SSH keys and rights of the accounts of the cluster',
  // It depends on libnss-systemd, but not in Debian 12.
  packages: { all: ['systemd-userdbd'], 'debian-12': ['libnss-systemd'] },
  // The shell of accounts, and what hashes their passwords.
  programs: ['/bin/bash', '/usr/bin/perl'],
  files: [
    {
      path: '/etc/ssh/sshd_config.d/20-clusteros-accounts.conf',
      mode: 0o644,
      text: `AuthorizedKeysCommand /usr/bin/userdbctl ssh-authorized-keys %u
AuthorizedKeysCommandUser root
`,
    },
    {
      path: '/etc/sudoers.d/20-clusteros-accounts',
      mode: 0o440,
      text: `# Administrators log in with a key, and most of them have no password.
%sudo ALL=(ALL:ALL) NOPASSWD: ALL
`,
    },
  ],
  links: [],
  // Programs read the records themselves (nss-systemd(8)): faster, and one service less.
  units: [{ unit: 'systemd-userdbd.socket', state: 'masked' }],
  removes: [],
};

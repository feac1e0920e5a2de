import { GROUP_INDEX, GROUP_TABLE, keysFileOf, USER_TABLE } from '../agent/cluster/accounts/userdb.ts';
import type { Layer } from './layer.ts';

/**
 * nss-systemd (257) lists all of /etc/userdb for each lookup of a group: with 1,000 accounts `id` takes twenty times as
 * long, and `ls -l /home` pays that for each line. For each user it asks systemd itself first. libnss-cache reads two
 * tables, which the agent writes with the records.
 */
export const accountTables: Layer = {
  name: 'account_tables',
  summary: 'fast lookups of the users, groups and SSH keys of the cluster',
  packages: { all: ['libnss-cache'] },
  files: [
    {
      path: '/etc/nsswitch.conf',
      mode: 0o644,
      text: `passwd:    files cache systemd
group:     files [SUCCESS=merge] cache
shadow:    files systemd
gshadow:   files systemd
hosts:     files myhostname resolve [!UNAVAIL=return] dns
networks:  files
protocols: files
services:  files
ethers:    files
rpc:       files
netgroup:  files
`,
    },
    {
      path: '/etc/ssh/sshd_config.d/20-clusteros-keys.conf',
      mode: 0o644,
      text: `# sshd runs AuthorizedKeysCommand twice for a login, but only for a key that is in none of these files.
AuthorizedKeysFile /etc/userdb/${keysFileOf('%u')} .ssh/authorized_keys .ssh/authorized_keys2
`,
    },
  ],
  links: [
    { path: '/etc/passwd.cache', target: `userdb/${USER_TABLE}` },
    { path: '/etc/group.cache', target: `userdb/${GROUP_TABLE}` },
    { path: '/etc/group.cache.ixgid', target: `userdb/${GROUP_INDEX}` },
  ],
  units: [],
  removes: [],
};

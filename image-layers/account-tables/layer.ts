import { GROUP_INDEX, GROUP_TABLE, USER_TABLE } from '../../agent/cluster/accounts/userdb.ts';
import { defineLayer } from '../folder.ts';

/**
 * nss-systemd (257) lists all of /etc/userdb for each lookup of a group: with 1,000 accounts `id` takes twenty times as
 * long, and `ls -l /home` pays that for each line. For each user it asks systemd itself first. libnss-cache reads two
 * tables, which the agent writes with the records.
 */
export const accountTables = defineLayer(new URL('./files', import.meta.url), {
  name: 'account_tables',
  summary: 'fast lookups of the users, groups and SSH keys of the cluster',
  packages: { all: ['libnss-cache'] },
  links: [
    { path: '/etc/passwd.cache', target: `userdb/${USER_TABLE}` },
    { path: '/etc/group.cache', target: `userdb/${GROUP_TABLE}` },
    { path: '/etc/group.cache.ixgid', target: `userdb/${GROUP_INDEX}` },
  ],
});

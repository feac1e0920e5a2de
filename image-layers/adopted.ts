/** What differs on a machine that was adopted: it has a system already, and people who use it. */

/** Packages that every image has, and that a system may lack. */
export const HOST_PACKAGES = [
  'ca-certificates',
  // systemd-run waits for a unit only through it.
  'dbus',
  'iproute2',
  'kmod',
  'netbase',
  'nftables',
  'procps',
] as const;

/** Files of the layers that would change how the people of the machine itself log in, become root or read manuals. */
export const LEFT_TO_HOST: readonly string[] = [
  '/etc/ssh/sshd_config.d/15-clusteros-home.conf',
  '/etc/sudoers.d/20-clusteros-accounts',
  '/usr/local/bin/man',
];

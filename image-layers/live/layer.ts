/**
 * What the live system has over the system that it installs: it is the same one below, and these files lie over it.
 * The installer comes in place of the node agent, and nothing happens that belongs to the first start of a node. An
 * empty unit file masks the unit (systemd.unit(5)).
 */
import { filesIn } from '../folder.ts';
import type { LayerFile } from '../layer.ts';

/** What must not run from a live medium: a node, its first start, and ways in. */
const MASKED = [
  'node-agent.service',
  'clusteros-network.service',
  'cloud-init-main.service',
  'cloud-init-local.service',
  'cloud-init.service',
  'cloud-init-network.service',
  'cloud-config.service',
  'cloud-final.service',
  'clusteros-user-data.service',
  'clusteros-ssh-host-key.service',
  'clusteros-fresh-ids.service',
  'ssh.service',
  'ssh.socket',
  // The live system must not touch the machine's disks until one has been chosen.
  'systemd-repart.service',
  'clusteros-state.service',
  'clusteros-keep-identity.service',
  'clusteros-keep-identity.path',
  // The installer has these consoles.
  'getty@tty1.service',
  'serial-getty@.service',
] as const;

export const LIVE_FILES: readonly LayerFile[] = [
  ...MASKED.map((unit) => ({ path: `/etc/systemd/system/${unit}`, mode: 0o644, text: '' })),
  ...filesIn(new URL('./files', import.meta.url)),
];

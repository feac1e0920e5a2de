import { defineLayer } from '../folder.ts';

/** Where the build puts the agent's single file. */
export const AGENT_PATH = '/usr/local/bin/node-agent';

/** The unit of the node agent. The program itself is added by the build. */
export const agent = defineLayer(new URL('./files', import.meta.url), {
  name: 'agent',
  summary: 'the node agent',
  // The Node inside is linked with it (and with libstdc++6, which apt itself needs).
  packages: { all: ['libatomic1'] },
  // Its units, and its installer.
  programs:
    'journalctl systemd-run blockdev install losetup lsblk mount readlink tune2fs umount wipefs'.split(' '),
  units: [{ unit: 'node-agent.service', state: 'enabled', wantedBy: 'multi-user.target' }],
});

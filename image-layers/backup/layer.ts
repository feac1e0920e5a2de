import { defineLayer } from '../folder.ts';

/** The agent starts these units when a backup is due. restic comes with the layer `home`. */
export const backup = defineLayer(new URL('./files', import.meta.url), {
  name: 'backup',
  summary: 'scheduled backups',
  // sftp comes with the SSH server.
  packages: { all: [] },
  programs: ['sftp'],
});

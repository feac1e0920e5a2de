import { defineLayer } from '../folder.ts';

/** What people expect after their first login. `man` is in the layer base. */
export const tools = defineLayer(new URL('./files', import.meta.url), {
  name: 'tools',
  summary: 'editors, curl, git, rsync, tmux, htop and Python environments',
  packages: { all: ['curl', 'git', 'htop', 'nano', 'python3-venv', 'rsync', 'tmux', 'vim-tiny'] },
});

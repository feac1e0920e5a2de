import type { CommandSet } from '../../interface/cli/command-row.ts';

export const JUPYTERHUB_COMMANDS: CommandSet = {
  rows: [
    {
      name: 'notebook-proxy',
      summary: "run JupyterHub's proxy; started by JupyterHub",
      hidden: true,
      args: '[options...]',
      examples: ['systemctl status clusteros-role-jupyterhub'],
      load: async () => (await import('./cli.ts')).notebookProxy,
    },
  ],
};

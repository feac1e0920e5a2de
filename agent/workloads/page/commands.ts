import type { CommandSet } from '../../interface/cli/command-row.ts';

export const PAGE_COMMANDS: CommandSet = {
  rows: [
    {
      name: 'page',
      summary: 'serve the status page; started by the agent',
      hidden: true,
      options: [
        ['--address <ip>', 'the service address'],
        ['--port <number>', 'port to listen on', '80'],
        ['--socket <file>', "the agent's socket"],
        ['--lease <file>', 'file with the expiry of the role lease'],
      ],
      examples: ['systemctl status clusteros-role-page'],
      load: async () => (await import('./cli.ts')).page,
    },
  ],
};

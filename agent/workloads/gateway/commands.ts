import type { CommandSet } from '../../interface/cli/command-row.ts';

export const GATEWAY_COMMANDS: CommandSet = {
  groups: { ca: "show the cluster's certificate authority" },
  rows: [
    {
      name: 'ca show',
      summary: 'print the certificate that clients on the LAN must trust, and its fingerprint',
      examples: ['sudo node-agent ca show > clusteros.crt', 'sudo node-agent ca show --json'],
      load: async () => (await import('./cli.ts')).caShow,
    },
  ],
};

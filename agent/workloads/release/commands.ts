import type { CommandSet } from '../../interface/cli/command-row.ts';

export const RELEASE_COMMANDS: CommandSet = {
  groups: { release: 'manage the key that verifies upgrades and agents on this node' },
  rows: [
    {
      name: 'release show',
      summary: 'show the release key, and the lowest serials that this node accepts',
      examples: ['sudo node-agent release show'],
      load: async () => (await import('./cli.ts')).releaseShow,
    },
    {
      name: 'release trust',
      summary: 'pin a public release key on this node',
      args: '<key>',
      options: [['--replace', 'replace the current key, and forget the serials']],
      examples: [
        'sudo node-agent release trust PUBLIC_KEY',
        'sudo node-agent release trust PUBLIC_KEY --replace',
      ],
      load: async () => (await import('./cli.ts')).releaseTrust,
    },
    {
      name: 'release verify-agent',
      summary: 'verify the digest of an agent, for clusteros-build rollout agent',
      args: '<sha256> <sums> [signature] [key]',
      options: [['--record', 'refuse older agents from now on']],
      hidden: true,
      examples: ['sudo node-agent release verify-agent SHA256 SUMS SIGNATURE'],
      load: async () => (await import('./cli.ts')).releaseVerifyAgent,
    },
  ],
};

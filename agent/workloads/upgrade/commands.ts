import { type CommandRow, type CommandSet, YES } from '../../interface/cli/command-row.ts';

/** `clusteros-build rollout upgrade` has them too. */
export const START_OPTIONS = [
  ['--check', 'list what each node would lose or refuse, and start nothing'],
  ['--skip <nodes>', 'leave these nodes as they are; comma-separated'],
  ['--batch <n>', 'number of nodes that drain or restart at once (default: a tenth, at most 32)'],
  ['--trial <duration>', 'time for a node to prove the new image, 1m to 1h (default: 10m)'],
  ['-y, --yes', 'start although local packages or files are lost'],
] as const;

function steering(act: 'pause' | 'resume' | 'skip' | 'cancel' | 'rollback', summary: string): CommandRow {
  return {
    name: `upgrade ${act}`,
    summary,
    examples: [`sudo node-agent upgrade ${act}${act === 'skip' ? ' node7' : ''}`],
    load: async () => (await import('./cli/steer.ts')).steer(act),
  };
}

export const UPGRADE_COMMANDS: CommandSet = {
  groups: { upgrade: 'replace the image of all nodes, without losing a job' },
  rows: [
    {
      name: 'upgrade start',
      summary: 'upgrade the cluster to a bundle on this node',
      args: '<bundle>',
      options: START_OPTIONS,
      examples: [
        'sudo node-agent upgrade start /mnt/lab-debian-13-amd64-upgrade --check',
        'sudo node-agent upgrade start /mnt/lab-debian-13-amd64-upgrade',
      ],
      load: async () => (await import('./cli/start.ts')).upgradeStart,
    },
    {
      name: 'upgrade status',
      summary: 'show the image and progress of each node, and what the upgrade waits for',
      examples: ['sudo node-agent upgrade status'],
      load: async () => (await import('./cli/steer.ts')).upgradeStatus,
    },
    steering('pause', 'restart no more nodes, and let draining ones take jobs again'),
    {
      ...steering('resume', 'continue, and retry failed nodes; name skipped nodes to include them again'),
      args: '[nodes...]',
    },
    { ...steering('skip', 'continue without these nodes'), args: '<nodes...>' },
    steering('cancel', 'end the upgrade; each node keeps the image that it runs'),
    {
      ...steering('rollback', 'return the upgraded nodes to their previous image, in turns'),
      options: [YES],
    },
    {
      name: 'upgrade receive',
      summary: 'take one step of clusteros-build rollout upgrade',
      args: '<step> <request>',
      hidden: true,
      examples: ['node-agent upgrade receive missing REQUEST'],
      load: async () => (await import('./cli/receive.ts')).upgradeReceive,
    },
    {
      name: 'upgrade work',
      summary: 'take one step of staging, for the agent',
      args: '<step> <bundle> <file>',
      options: [['--root <folder>', 'the running root', '/']],
      hidden: true,
      examples: ['node-agent upgrade work gather DIGEST /dev/sda4'],
      load: async () => (await import('./cli/work.ts')).upgradeWork,
    },
  ],
};

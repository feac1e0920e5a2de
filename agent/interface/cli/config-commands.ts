import type { CommandSet } from './command-row.ts';

const LOCAL = ['--local', "change this node's overrides instead; needs no quorum, and has no trial"] as const;

export const CONFIG_COMMANDS: CommandSet = {
  groups: { config: 'show and change the settings of the whole cluster' },
  rows: [
    {
      name: 'config show',
      summary: 'show the settings in force on this node, or one setting or section',
      args: '[setting]',
      options: [
        ['--origin', 'show where each value comes from'],
        ['--cluster', 'show only what is set for the cluster, as a file for config apply'],
      ],
      examples: [
        'sudo node-agent config show mesh --origin',
        'sudo node-agent config show --cluster > settings.yaml',
      ],
      load: async () => (await import('./config-show.ts')).configShow,
    },
    {
      name: 'config set',
      summary: 'change settings on all nodes: SETTING=VALUE',
      args: '<changes...>',
      options: [LOCAL],
      examples: [
        'sudo node-agent config set expose.page=443 shutdown.wait=600',
        'sudo node-agent config set --local log.level=debug',
      ],
      load: async () => (await import('./config.ts')).configSet,
    },
    {
      name: 'config unset',
      summary: "remove settings or sections from the cluster's; each node returns to its own value",
      args: '<settings...>',
      options: [LOCAL],
      examples: ['sudo node-agent config unset expose.page', 'sudo node-agent config unset --local log'],
      load: async () => (await import('./config.ts')).configUnset,
    },
    {
      name: 'config edit',
      summary: "edit the cluster's settings with $VISUAL or $EDITOR",
      examples: ['sudo node-agent config edit'],
      load: async () => (await import('./config.ts')).configEdit,
    },
    {
      name: 'config apply',
      summary: "replace the cluster's settings with those of a file",
      args: '<file>',
      options: [LOCAL],
      examples: ['sudo node-agent config apply settings.yaml'],
      load: async () => (await import('./config.ts')).configApply,
    },
    {
      name: 'config history',
      summary: "list the changes of the cluster's settings",
      examples: ['sudo node-agent config history', 'sudo node-agent config history --json'],
      load: async () => (await import('./config-show.ts')).history,
    },
    {
      name: 'config undo',
      summary: 'undo the last change; repeat to go further back',
      options: [['--to <revision>', 'return to the settings of this revision; 0 has none']],
      examples: ['sudo node-agent config undo', 'sudo node-agent config undo --to 3'],
      load: async () => (await import('./config.ts')).configUndo,
    },
  ],
};

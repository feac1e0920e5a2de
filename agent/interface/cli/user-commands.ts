import { type CommandSet, YES } from './command-row.ts';

/** Accounts and groups of the cluster. */
export const USER_COMMANDS: CommandSet = {
  groups: {
    user: 'manage accounts, SSH keys and groups',
    'user key': 'manage the SSH keys of an account',
    'user group': 'manage groups of accounts',
  },
  rows: [
    {
      name: 'user add',
      summary: 'create an account on every node',
      args: '<name>',
      options: [
        ['--ssh-key <file>', 'public keys to log in with, such as id_ed25519.pub'],
        ['--admin', 'allow the account to use sudo'],
        ['--group <names>', 'groups to add it to, separated by commas'],
        ['--password', 'ask for a password, or read it from standard input'],
      ],
      examples: [
        'sudo node-agent user add anna --ssh-key anna.pub',
        'sudo node-agent user add ben --ssh-key ben.pub --admin --group students',
      ],
      load: async () => (await import('./user.ts')).userAdd,
    },
    {
      name: 'user list',
      summary: 'list the accounts of the cluster',
      examples: ['sudo node-agent user list', 'sudo node-agent user list --json'],
      load: async () => (await import('./user.ts')).userList,
    },
    {
      name: 'user show',
      summary: 'show an account with its SSH keys and groups',
      args: '<name>',
      examples: ['sudo node-agent user show anna', 'sudo node-agent user show anna --json'],
      load: async () => (await import('./user.ts')).userShow,
    },
    {
      name: 'user key add',
      summary: 'add SSH keys to an account',
      args: '<name> <file>',
      examples: ['sudo node-agent user key add anna laptop.pub'],
      load: async () => (await import('./user.ts')).userKeyAdd,
    },
    {
      name: 'user key remove',
      summary: 'remove an SSH key by fingerprint or comment',
      args: '<name> <key>',
      examples: [
        'sudo node-agent user key remove anna anna@laptop',
        'sudo node-agent user key remove anna SHA256:Kq4',
      ],
      load: async () => (await import('./user.ts')).userKeyRemove,
    },
    {
      name: 'user passwd',
      summary: 'set the password of an account, from the terminal or standard input',
      args: '<name>',
      options: [['--remove', 'remove the password']],
      examples: ['sudo node-agent user passwd anna', 'sudo node-agent user passwd anna --remove'],
      load: async () => (await import('./user.ts')).userPasswd,
    },
    {
      name: 'user login-link',
      summary: 'print a one-time login link for the notebooks; it replaces the previous link',
      args: '<name>',
      options: [['--hours <number>', 'how long the link is valid (default: 24)']],
      examples: ['sudo node-agent user login-link anna', 'sudo node-agent user login-link anna --hours 72'],
      load: async () => (await import('./user.ts')).userLoginLink,
    },
    {
      name: 'user disable',
      summary: 'disable an account and end its sessions on every node',
      args: '<name>',
      examples: ['sudo node-agent user disable anna'],
      load: async () => (await import('./user.ts')).userDisable,
    },
    {
      name: 'user enable',
      summary: 'enable a disabled account',
      args: '<name>',
      examples: ['sudo node-agent user enable anna'],
      load: async () => (await import('./user.ts')).userEnable,
    },
    {
      name: 'user remove',
      summary: 'remove an account and end its sessions on every node; its home directory stays',
      args: '<name>',
      options: [YES],
      examples: ['sudo node-agent user remove anna', 'sudo node-agent user remove anna --yes'],
      load: async () => (await import('./user.ts')).userRemove,
    },
    {
      name: 'user group add',
      summary: 'add accounts to a group, creating the group if needed',
      args: '<group> [names...]',
      examples: [
        'sudo node-agent user group add students anna ben',
        'sudo node-agent user group add sudo anna',
      ],
      load: async () => (await import('./user.ts')).userGroupAdd,
    },
    {
      name: 'user group remove',
      summary: 'remove accounts from a group; without accounts, remove the group',
      args: '<group> [names...]',
      examples: [
        'sudo node-agent user group remove students ben',
        'sudo node-agent user group remove students',
      ],
      load: async () => (await import('./user.ts')).userGroupRemove,
    },
    {
      name: 'user group list',
      summary: 'list the groups of the cluster and their members',
      examples: ['sudo node-agent user group list', 'sudo node-agent user group list --json'],
      load: async () => (await import('./user.ts')).userGroupList,
    },
  ],
};

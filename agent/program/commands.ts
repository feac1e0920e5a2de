import type { Command } from 'commander';
import type { CommandSet } from '../interface/cli/command-row.ts';
import { CLUSTER_COMMANDS, TOOL_COMMANDS } from '../interface/cli/commands.ts';
import { CONFIG_COMMANDS } from '../interface/cli/config-commands.ts';
import type { Surroundings } from '../interface/cli/context.ts';
import { makeProgram } from '../interface/cli/program.ts';
import { USER_COMMANDS } from '../interface/cli/user-commands.ts';
import { WORKLOAD_COMMANDS } from '../workloads/commands.ts';

const START_COMMANDS: CommandSet = {
  rows: [
    {
      name: 'init',
      summary: 'create the identity of this machine and apply its seed; safe to run again',
      examples: ['sudo node-agent init', 'sudo node-agent init --json'],
      load: async () => (await import('../interface/cli/init.ts')).init,
    },
    {
      name: 'start',
      summary: 'run the agent in the foreground, as node-agent.service does; --json logs JSON lines',
      examples: ['systemctl start node-agent', 'sudo node-agent start'],
      load: async () => (await import('./start.ts')).start,
    },
  ],
};

/** Every command, in the order of the help. */
export const COMMANDS: readonly CommandSet[] = [
  START_COMMANDS,
  CLUSTER_COMMANDS,
  CONFIG_COMMANDS,
  USER_COMMANDS,
  ...WORKLOAD_COMMANDS,
  TOOL_COMMANDS,
];

/** The program for those who only read its commands. */
export function describeProgram(): Command {
  return makeProgram(COMMANDS, {} as Surroundings, () => {});
}

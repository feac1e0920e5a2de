import type { Command } from 'commander';
import { AgentError } from '../../base/errors.ts';
import type { CommandRow } from './command-row.ts';
import { type Context, type Options, printResult } from './context.ts';

/** Not in the table of commands, since it reads the whole program. */
export function completionRow(program: Command): CommandRow {
  const completion = async (context: Context, options: Options, [given]: readonly string[]) => {
    const { commandTree } = await import('./reference/command-tree.ts');
    const { completionScript, SHELLS } = await import('./reference/completion.ts');
    const shell = SHELLS.find((name) => name === given);
    if (shell === undefined) {
      throw new AgentError({
        code: 'usage',
        exit: 'usage',
        message: `unknown shell ${given}; expected ${SHELLS.join(', ')}`,
        fix: 'name the shell: node-agent completion bash',
      });
    }
    const script = completionScript(shell, program.name(), commandTree(program));
    printResult(context, options, { shell, script }, () => script.trimEnd());
  };
  return {
    name: 'completion',
    summary: 'print the completion script for bash, zsh or fish; preinstalled in images',
    args: '<shell>',
    examples: ['source <(node-agent completion bash)', 'node-agent completion fish | source'],
    load: async () => completion,
  };
}

import { Argument, type Command } from 'commander';
import { commandTree } from '../../agent/interface/cli/reference/command-tree.ts';
import { completionScript, SHELLS, type Shell } from '../../agent/interface/cli/reference/completion.ts';
import { manPage } from '../../agent/interface/cli/reference/man-page.ts';
import { COMMAND, SUDO_COMMAND } from '../host.ts';
import type { Register } from './context.ts';

export const registerCompletion: Register = (program, context) => {
  program
    .command('completion')
    .description('print the completion script for a shell')
    .addArgument(new Argument('<shell>', 'the shell').choices(SHELLS))
    .addHelpText(
      'after',
      `
Examples:
  source <(${COMMAND} completion bash)
  source <(${COMMAND} completion zsh)
  ${COMMAND} completion fish | source
`,
    )
    .action((shell: Shell) => {
      const script = completionScript(shell, program.name(), portableTree(program));
      context.answer({ shell, script }, () => script);
    });
};

export const registerManual: Register = (program, context) => {
  program
    .command('manual')
    .description('print the man page')
    .addHelpText('after', `\nExample:\n  ${COMMAND} manual | man -l -\n`)
    .action(() => {
      const page = manPage(program.name(), portableTree(program));
      context.answer({ page }, () => page);
    });
};

/** The commands with texts that do not depend on how the program was started. */
function portableTree(program: Command): ReturnType<typeof commandTree> {
  const portable = (text: string) =>
    text.replaceAll(SUDO_COMMAND, `sudo ${program.name()}`).replaceAll(COMMAND, program.name());
  return JSON.parse(JSON.stringify(commandTree(program)), (_, value: unknown) =>
    typeof value === 'string' ? portable(value) : value,
  );
}

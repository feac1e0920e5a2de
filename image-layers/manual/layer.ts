import { commandTree } from '../../agent/interface/cli/reference/command-tree.ts';
import { completionScript } from '../../agent/interface/cli/reference/completion.ts';
import { manPage } from '../../agent/interface/cli/reference/man-page.ts';
import { describeProgram } from '../../agent/program/commands.ts';
import { defineLayer } from '../folder.ts';

const NAME = 'node-agent';

/**
 * Generated from the agent's command table. The layer base has the packages that read these files.
 *
 * - man: mandoc is a fifth of the size of man-db with groff, and runs no timer. Debian names its `man` mman.
 */
export const manual = defineLayer(new URL('./files', import.meta.url), {
  name: 'manual',
  summary: 'man page and shell completion of the node agent',
  packages: {},
  generated: () => {
    const tree = commandTree(describeProgram());
    return Object.entries({
      [`/usr/share/man/man1/${NAME}.1`]: manPage(NAME, tree),
      [`/usr/share/bash-completion/completions/${NAME}`]: completionScript('bash', NAME, tree),
      [`/usr/share/zsh/vendor-completions/_${NAME}`]: completionScript('zsh', NAME, tree),
      [`/usr/share/fish/vendor_completions.d/${NAME}.fish`]: completionScript('fish', NAME, tree),
    }).map(([path, text]) => ({ path, mode: 0o644, text }));
  },
});

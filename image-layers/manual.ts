import { describeProgram } from '../agent/interface/cli/program.ts';
import { commandTree } from '../agent/interface/cli/reference/command-tree.ts';
import { completionScript } from '../agent/interface/cli/reference/completion.ts';
import { manPage } from '../agent/interface/cli/reference/man-page.ts';
import type { Layer } from './layer.ts';

/** mandoc is a fifth of the size of man-db with groff, and runs no timer. Debian names its `man` mman. */
const MAN = `#!/bin/bash
# man-db takes over if it is installed.
[ ! -x /usr/bin/man ] || exec /usr/bin/man "$@"
export MANPATH=\${MANPATH:-/usr/local/share/man:/usr/share/man} PAGER=\${PAGER:-less}
# The image has no index of its pages, and mman finds them without one.
exec /usr/bin/mman "$@" 2> >(grep -v 'outdated mandoc.db' >&2)
`;

const NAME = 'node-agent';
const tree = commandTree(describeProgram());

/** Generated from the agent's command table. The layer base has the packages that read these files. */
export const manual: Layer = {
  name: 'manual',
  summary: 'man page and shell completion of the node agent',
  packages: {},
  files: [
    { path: '/usr/local/bin/man', mode: 0o755, text: MAN },
    ...Object.entries({
      [`/usr/share/man/man1/${NAME}.1`]: manPage(NAME, tree),
      [`/usr/share/bash-completion/completions/${NAME}`]: completionScript('bash', NAME, tree),
      [`/usr/share/zsh/vendor-completions/_${NAME}`]: completionScript('zsh', NAME, tree),
      [`/usr/share/fish/vendor_completions.d/${NAME}.fish`]: completionScript('fish', NAME, tree),
    }).map(([path, text]) => ({ path, mode: 0o644, text })),
  ],
  links: [],
  units: [],
  removes: [],
};

import * as path from 'node:path';
import { keyLine, keyName } from '../../agent/node/release/minisign.ts';
import { COMMAND, pasteable } from '../host.ts';
import { createSignKey } from '../trust/sign-key.ts';
import type { Register } from './context.ts';
import { keepOutOfGit } from './out-of-git.ts';

const SIGN_KEY_NAME = 'clusteros-sign.key';

export const registerSignKey: Register = (program, context) => {
  const family = program.command('sign-key').description('manage keys for signing artifacts');
  family
    .command('create [file]')
    .description(`create a key pair: the secret key (default: ${SIGN_KEY_NAME}) and its .pub`)
    .addHelpText(
      'after',
      `
The secret key has no passphrase, so that builds can sign unattended: whoever can read the file can sign in your
name. Its mode is 0600, and it is refused if others can read it. Keep it out of repositories and images.
Both files are in minisign format.

Example:
  ${COMMAND} sign-key create ~/release.key
`,
    )
    .action(async (file: string = SIGN_KEY_NAME) => {
      const made = await createSignKey(path.resolve(file));
      await keepOutOfGit(made.file, 'the signing key', context.note);
      const id = keyName(made.key.id);
      const line = keyLine(made.key);
      context.answer({ file: made.file, public: made.public, id, publicKey: line }, () =>
        [
          `wrote ${made.file}: the secret key, with NO passphrase; keep it safe`,
          `wrote ${made.public}: the public key, which verifies signatures; share it`,
          '',
          `next     ${COMMAND} sign dist/<artifact> ${pasteable(['--sign-key', file])}`,
          `         minisign -V -P ${line} -m SHA256SUMS        on any machine`,
        ].join('\n'),
      );
    });
};

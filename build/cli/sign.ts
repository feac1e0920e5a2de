import * as path from 'node:path';
import { OperatorError } from '../errors.ts';
import { COMMAND, files } from '../host.ts';
import { MANIFEST } from '../trust/checksums.ts';
import { keyName } from '../trust/minisign.ts';
import { sealFolder, signList } from '../trust/seal.ts';
import { readSignKey } from '../trust/sign-key.ts';
import { folderOf, isSound, verifyFolder } from '../trust/verify.ts';
import type { Context, Register } from './context.ts';
import { findingLine } from './verify.ts';

export const registerSign: Register = (program, context) => {
  program
    .command('sign <folder>')
    .description('sign built artifacts: write the SBOMs, SHA256SUMS and its signature')
    .requiredOption('--sign-key <file>', 'the secret key (see: sign-key create)')
    .addHelpText(
      'after',
      `
Example:
  ${COMMAND} sign dist/clusteros-debian-13-amd64 --sign-key ~/release.key
`,
    )
    .action((folder: string, flags: { readonly signKey: string }) => sign(context, folder, flags));
};

async function sign(context: Context, named: string, flags: { readonly signKey: string }): Promise<void> {
  const key = await readSignKey(path.resolve(flags.signKey));
  const { folder } = await folderOf(named);
  const { findings, manifests } = await verifyFolder(folder);
  if (!isSound(findings)) {
    throw new OperatorError({
      code: 'sign.unsound',
      exit: 'untrusted',
      message: `refusing to sign ${folder}: it does not match its manifest`,
      evidence: findings
        .filter(({ state }) => state === 'failed' || state === 'missing')
        .map(findingLine)
        .join('\n'),
      fix: `rebuild it: ${COMMAND} image`,
    });
  }
  const isRelease = !(await files.exists(path.join(folder, MANIFEST)));
  const written = isRelease
    ? await signList(folder, key, manifests)
    : await sealFolder(folder, await files.readText(path.join(folder, MANIFEST)), key);
  context.answer({ folder, key: keyName(key.id), files: written }, () =>
    [`signed by ${keyName(key.id)}:`, ...written.map((name) => `  ${name}`)].join('\n'),
  );
}

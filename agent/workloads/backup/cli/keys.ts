import * as path from 'node:path';
import { generateX25519Identity, identityToRecipient } from 'age-encryption';
import { files } from '../../../base/host.ts';
import { type Context, call, type Options, printResult } from '../../../interface/cli/context.ts';
import { backupSecrets } from '../secrets.ts';
import { authorizedKey } from '../ssh.ts';
import { exists } from './work.ts';

export async function backupKeygen(
  context: Context,
  options: Options,
  [name = '']: readonly string[],
): Promise<void> {
  const file = path.resolve(name);
  const identity = await generateX25519Identity();
  const recipient = await identityToRecipient(identity);
  if (!(await files.createDurable(file, `# public key: ${recipient}\n${identity}\n`, 0o600)))
    throw exists(file);
  printResult(
    context,
    options,
    { file, recipient },
    () => `saved the identity to ${file}
Move it off the cluster: no backup can be opened without it. Then run:
  sudo node-agent config set backup.recipients '[${recipient}]'`,
  );
}

export async function backupSshKey(context: Context, options: Options): Promise<void> {
  const key = authorizedKey(await call(context, backupSecrets, {}));
  printResult(context, options, { key }, () => key);
}

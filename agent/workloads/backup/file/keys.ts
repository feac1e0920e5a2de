/** Passphrases and identities come from a terminal, standard input or a file, never from an argument. */
import { Decrypter, Encrypter } from 'age-encryption';
import { readText } from '../../../../settings/text.ts';
import { isRecipient } from '../../../base/config/backup.ts';
import { AgentError } from '../../../base/errors.ts';
import { fileStream, standardInput, terminal } from '../../../base/host.ts';
import { foreign } from './archive.ts';

export interface KeyOptions {
  readonly passphraseFile?: string;
  readonly identity?: string;
  readonly recipient?: readonly string[];
}

const SECRET_BYTES = 64 * 1024;
const LEAST_CHARACTERS = 8;

/** @param configured recipients of the settings, for a command that names no key */
export async function encrypterFor(
  { passphraseFile, recipient }: KeyOptions,
  configured: readonly string[],
): Promise<Encrypter> {
  if (recipient && passphraseFile)
    throw usage('--recipient and --passphrase-file exclude each other', 'omit one of them');
  const lock = new Encrypter();
  const recipients = recipient ?? (passphraseFile ? [] : configured);
  if (!recipients.every(isRecipient))
    throw usage(
      'invalid recipient: expected a public key, age1...',
      'create one with node-agent backup keygen FILE',
    );
  for (const one of recipients) lock.addRecipient(one);
  if (recipients.length > 0) return lock;
  const passphrase = await readPassphrase(passphraseFile, true);
  if (passphrase.length < LEAST_CHARACTERS)
    throw usage(
      `the passphrase has fewer than ${LEAST_CHARACTERS} characters`,
      'choose a longer one: it protects all keys of the cluster',
    );
  lock.setPassphrase(passphrase);
  return lock;
}

/** Asks only if the file is encrypted with a passphrase. @throws AgentError `backup.foreign`, `backup.key` */
export async function decrypterFor(
  file: string,
  { passphraseFile, identity }: KeyOptions,
): Promise<Decrypter> {
  const head = (await readHead(file, 64)).toString('latin1');
  if (!head.startsWith('age-encryption.org/v1\n')) throw foreign(file);
  const key = new Decrypter();
  if (head.includes('\n-> scrypt ')) {
    if (identity !== undefined) throw usage(`${file} is encrypted with a passphrase`, 'omit --identity');
    key.addPassphrase(await readPassphrase(passphraseFile, false));
    return key;
  }
  if (identity === undefined) throw usage(`${file} is encrypted to a public key`, 'add --identity FILE');
  const found = (await readSecret(identity)).toUpperCase().match(/AGE-SECRET-KEY-[\w-]+/g) ?? [''];
  try {
    for (const one of found) key.addIdentity(one);
  } catch (error) {
    // Its message quotes the key.
    if (!(error instanceof Error)) throw error;
    throw usage(
      `${identity} contains no valid age identity`,
      'name the file with the line AGE-SECRET-KEY-1...',
    );
  }
  return key;
}

/** @param file `-` for standard input */
export async function readSecret(file: string): Promise<string> {
  const bytes = await readHead(file, SECRET_BYTES);
  const { text, reason = 'it is larger than 64 KiB' } = readText(bytes);
  if (text === undefined || bytes.length > SECRET_BYTES)
    throw usage(`cannot read ${file}: ${reason}`, 'check the name of the file, and save it as UTF-8');
  return text;
}

async function readPassphrase(file: string | undefined, isNew: boolean): Promise<string> {
  const asks = (file ?? '-') === '-' && terminal.isInteractive();
  const [first = '', second = first] = asks
    ? await terminal.askSecrets(['Passphrase: ', ...(isNew ? ['Repeat it: '] : [])])
    : (await readSecret(file ?? '-'))
        .split(/[\r\n]+/)
        .filter(Boolean)
        .slice(0, 1);
  if (first === '')
    throw usage('no passphrase was given', 'type it on a terminal, or add --passphrase-file FILE');
  if (first !== second) throw usage('the passphrases differ', 'run the command again');
  return first;
}

/** Stops after the piece that passes the limit. */
async function readHead(file: string, limit: number): Promise<Buffer> {
  let head = Buffer.alloc(0);
  for await (const piece of file === '-' ? standardInput() : fileStream.piecesOf(file)) {
    head = Buffer.concat([head, piece]);
    if (head.length > limit) break;
  }
  return head;
}

function usage(message: string, fix: string): AgentError {
  return new AgentError({ code: 'backup.key', exit: 'usage', message, fix });
}

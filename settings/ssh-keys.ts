/**
 * Public SSH keys as sshd(8) takes them in authorized_keys: options, type, base64, comment, with blanks or tabs
 * between them. No message repeats anything of a line: whoever names the wrong file must not find a secret in a log.
 * Pure.
 */
import { withPastedCause } from './pasted.ts';
import { readText } from './text.ts';

/** A key as one line with single blanks, a certificate, or a mistake. */
export type KeyReading =
  | { readonly key: string }
  | { readonly certificate: true }
  | { readonly mistake: string };

export interface KeyFile {
  readonly keys: readonly string[];
  /** Lines with certificates: sshd asks for one only through the key that signed it. */
  readonly certificates: readonly number[];
  readonly mistakes: readonly { readonly line: number; readonly text: string }[];
}

const TYPES =
  /^(ssh-(ed25519|rsa)|ecdsa-sha2-nistp(256|384|521)|sk-(ssh-ed25519|ecdsa-sha2-nistp256)@openssh\.com)$/;
const CERTIFICATE = /-cert-v\d\d@openssh\.com$/;

/** sshd(8), AUTHORIZED_KEYS FILE FORMAT. It refuses a line with an option that it does not know. */
const FLAGS = [
  ...['agent-forwarding', 'port-forwarding', 'pty', 'user-rc', 'x11-forwarding'].flatMap((flag) => [
    flag,
    `no-${flag}`,
  ]),
  ...['cert-authority', 'restrict', 'no-touch-required', 'verify-required'],
];
const VALUES = [
  ...['command', 'environment', 'expiry-time', 'from', 'permitlisten', 'permitopen', 'principals', 'tunnel'],
];

export const NO_LOGIN_BY_CERTIFICATE =
  'a certificate: sshd accepts it through the key that signed it; add that key instead, after the word cert-authority';
const PRIVATE = 'this is a private key; use the public one, which ends in .pub';

/** What a .pub or authorized_keys file holds. */
export function readKeyFile(bytes: Uint8Array): KeyFile {
  const only = (line: number, text: string): KeyFile => ({
    keys: [],
    certificates: [],
    mistakes: [{ line, text }],
  });
  const reading = readText(bytes);
  if (reading.text === undefined) return only(reading.place.line, reading.reason);
  const other = OTHER_FORMS.find(([form]) => form.test(reading.text));
  if (other !== undefined) return only(1, other[1]);
  const lines = reading.text.split(/\r\n|\n|\r/).flatMap((text, index, all) => {
    const bare = text.trim();
    if (bare === '' || bare.startsWith('#')) return [];
    const read = readPublicKey(bare);
    const continues = 'mistake' in read && isWrapped(all.slice(index, index + MOST_PARTS).join('\n'));
    return [{ line: index + 1, ...(continues ? { mistake: WRAPPED } : read) }];
  });
  return {
    keys: lines.flatMap((it) => ('key' in it ? [it.key] : [])),
    certificates: lines.flatMap((it) => ('certificate' in it ? [it.line] : [])),
    mistakes: lines.flatMap((it) => ('mistake' in it ? [{ line: it.line, text: it.mistake }] : [])),
  };
}

const OTHER_FORMS: readonly (readonly [RegExp, string])[] = [
  [/PRIVATE KEY|^PuTTY-User-Key-File/m, PRIVATE],
  [/^---- BEGIN SSH2 PUBLIC KEY/m, 'this is RFC 4716 format; convert it: ssh-keygen -i -f FILE'],
  [/^-----BEGIN (RSA )?PUBLIC KEY/m, 'this is PEM; convert it: ssh-keygen -i -m PKCS8 -f FILE'],
];

/** One line of authorized_keys. */
export function readPublicKey(line: string): KeyReading {
  const reading = readLine(line);
  return 'mistake' in reading ? { mistake: withPastedCause(reading.mistake, line) } : reading;
}

function readLine(line: string): KeyReading {
  const other = OTHER_FORMS.find(([form]) => form.test(line));
  if (other !== undefined) return { mistake: other[1] };
  const bare = line.trim();
  if (/[\r\n\0]/.test(bare)) return { mistake: isWrapped(bare) ? WRAPPED : 'expected one line for each key' };
  if (/^(["']).*\1$/.test(bare) && 'key' in readBare(bare.slice(1, -1), ''))
    return { mistake: 'the key is in quotes: delete them' };
  const plain = readBare(bare, '');
  if (!('mistake' in plain) || startsWithType(bare)) return plain;
  const options = /^(?:"(?:\\"|[^"])*"|\\"|[^\s"])+/.exec(bare)?.[0] ?? '';
  if (!areOptions(options) || options === bare) return { mistake: NO_KEY };
  return readBare(bare.slice(options.length).trimStart(), `${options} `);
}

const NO_KEY = 'expected a public key, as in ~/.ssh/id_ed25519.pub, optionally after options of sshd';

function startsWithType(line: string): boolean {
  const [type = ''] = line.split(/[ \t]/, 1);
  return TYPES.test(type) || CERTIFICATE.test(type);
}

function readBare(line: string, options: string): KeyReading {
  const [, type = '', text = '', comment] = /^(\S+)[ \t]+(\S+)(?:[ \t]+(.*))?$/.exec(line) ?? [];
  if (CERTIFICATE.test(type)) return { certificate: true };
  if (!TYPES.test(type)) return { mistake: NO_KEY };
  const mistake = blobMistake(type, text);
  if (mistake === undefined)
    return { key: `${options}${type} ${text}${comment === undefined ? '' : ` ${comment.trim()}`}` };
  return { mistake: isWrapped(line) ? WRAPPED : mistake };
}

const WRAPPED = 'the key is wrapped: join its parts into one line, without spaces inside the key';

/** Whether the words after the type are a key when they are joined. */
function isWrapped(text: string): boolean {
  const [type = '', ...words] = text.trim().split(/\s+/, MOST_PARTS);
  const joined = (count: number) => blobMistake(type, words.slice(0, count + 1).join('')) === undefined;
  const last = TYPES.test(type) ? words.findIndex((_, index) => joined(index)) : -1;
  return last > 0 || (last === 0 && /^\S+[ \t]*[\r\n]/.test(text.trim()));
}

/** An RSA key of 16,384 bits in lines of 64 characters has 44. */
const MOST_PARTS = 50;

function blobMistake(type: string, text: string): string | undefined {
  const blob = Buffer.from(text, 'base64');
  const fields = fieldsOf(blob);
  const whole = blob.toString('base64').replace(/=+$/, '') === text.replace(/=+$/, '');
  // The blob repeats the type (RFC 4253, section 6.6), which tells a key from other base64.
  if (!whole || fields?.[0]?.toString('latin1') !== type || !hasParts(type, fields))
    return 'the key is damaged or truncated';
  return type === 'ssh-rsa' && bitsOf(fields[2]) < 1024
    ? 'sshd refuses RSA keys of less than 1024 bits'
    : undefined;
}

/** RFC 4251, section 5: each with its length in front. Undefined when they do not fill the blob. */
function fieldsOf(blob: Buffer): Buffer[] | undefined {
  const fields: Buffer[] = [];
  for (let at = 0; at < blob.length; ) {
    if (at + 4 > blob.length) return undefined;
    const end = at + 4 + blob.readUInt32BE(at);
    if (end > blob.length) return undefined;
    fields.push(blob.subarray(at + 4, end));
    at = end;
  }
  return fields;
}

function hasParts(type: string, fields: readonly Buffer[]): boolean {
  const security = type.startsWith('sk-') ? 1 : 0;
  if (type.includes('ed25519')) return fields.length === 2 + security && fields[1]?.length === 32;
  return fields.length === 3 + security && fields.every((field) => field.length > 0);
}

function bitsOf(modulus: Buffer | undefined): number {
  return (modulus?.toString('hex').replace(/^0+/, '').length ?? 0) * 4;
}

function areOptions(text: string): boolean {
  const options = text.match(/(?:"(?:\\"|[^"])*"|\\"|[^,"])+/g) ?? [];
  const commas = text.replace(/"(?:\\"|[^"])*"/g, '');
  return (
    text !== '' &&
    !/^,|,,|,$/.test(commas) &&
    options.every((option) => {
      const [, name = '', value] = /^([\w-]+)(?:="((?:\\"|[^"])*)")?$/.exec(option) ?? [];
      return (value === undefined ? FLAGS : VALUES).includes(name.toLowerCase());
    })
  );
}

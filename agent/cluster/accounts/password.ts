import { randomBytes } from 'node:crypto';
import { AgentError } from '../../base/errors.ts';
import { programs } from '../../base/host.ts';
import { yescryptHash } from '../../base/records/records.ts';

/** crypt(3) reads no more. */
export const LONGEST = 511;
/** Characters, as NIST SP 800-63B has it. */
const SHORTEST = 8;
const DIGITS = './0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz';

/** The yescrypt hash of a new password, as crypt(5) has it and `passwd` makes it. @throws AgentError `account.password` */
export async function hashPassword(password: string): Promise<string> {
  const fault = faultOf(password);
  if (fault !== undefined) {
    throw new AgentError({
      code: 'account.password',
      exit: 'usage',
      message: fault,
      fix: password === '' ? 'type it, or pass it on standard input' : 'choose another password',
    });
  }
  return hashWith(`$y$j9T$${salt()}$`, password);
}

/** What makes a password into this hash: its method and its salt. */
export function saltOf(hash: string): string {
  return hash.slice(0, hash.lastIndexOf('$') + 1);
}

/** By Perl, which every Debian has; the password is its input, and never an argument. */
export async function hashWith(setting: string, password: string): Promise<string> {
  const argv = ['/usr/bin/perl', '-e', 'print crypt(<STDIN>, $ARGV[0])', setting] as const;
  const hash = await programs.runOk(argv, { input: password });
  if (yescryptHash.safeParse(hash).success) return hash;
  throw new Error('crypt(3) on this system does not support yescrypt');
}

function faultOf(password: string): string | undefined {
  if (password === '') return 'no password given';
  if ([...password].length < SHORTEST)
    return `the password is too short: expected at least ${SHORTEST} characters`;
  if (Buffer.byteLength(password) > LONGEST) return `expected a password of at most ${LONGEST} bytes`;
  return /[\0\r\n]/.test(password) ? 'the password contains a line break or a null character' : undefined;
}

/** 16 bytes in the digits of crypt(5): the last digit has two bits. */
function salt(): string {
  const digits = [...randomBytes(22)].map((byte, index) => DIGITS[byte % (index === 21 ? 4 : 64)]);
  return digits.join('');
}

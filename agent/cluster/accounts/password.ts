import { randomBytes } from 'node:crypto';
import { AgentError } from '../../base/errors.ts';
import { programs } from '../../base/host.ts';
import { yescryptHash } from '../../base/records/records.ts';

/** crypt(3) reads no more. */
const LONGEST = 511;
const DIGITS = './0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz';

/**
 * The yescrypt hash of a password, as crypt(5) has it and `passwd` makes it. By Perl, which every Debian has; the
 * password is its input, and never an argument.
 *
 * @throws AgentError `account.password`
 */
export async function hashPassword(password: string): Promise<string> {
  const length = Buffer.byteLength(password);
  if (length === 0 || length > LONGEST || password.includes('\0')) {
    throw new AgentError({
      code: 'account.password',
      exit: 'usage',
      message: length === 0 ? 'no password given' : `expected a password of at most ${LONGEST} bytes`,
      fix: 'type it, or pass it on standard input',
    });
  }
  const argv = ['/usr/bin/perl', '-e', 'print crypt(<STDIN>, $ARGV[0])', `$y$j9T$${salt()}$`] as const;
  const hash = await programs.runOk(argv, { input: password });
  if (yescryptHash.safeParse(hash).success) return hash;
  throw new Error('crypt(3) on this system does not support yescrypt');
}

/** 16 bytes in the digits of crypt(5): the last digit has two bits. */
function salt(): string {
  const digits = [...randomBytes(22)].map((byte, index) => DIGITS[byte % (index === 21 ? 4 : 64)]);
  return digits.join('');
}

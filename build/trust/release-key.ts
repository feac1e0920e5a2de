/** The release key of a definition: the public half that nodes pin, and the secret half where it is at hand. */
import * as path from 'node:path';
import type { Definition } from '../definition/definition.ts';
import { OperatorError } from '../errors.ts';
import { COMMAND, files } from '../host.ts';
import {
  keyName,
  type PublicKey,
  parsePublicKey,
  publicKeyOf,
  publicKeyText,
  type SignKey,
} from './minisign.ts';
import { readSignKey } from './sign-key.ts';

type Keyed = Pick<Definition, 'release' | 'origin'>;

export const NO_RELEASE_KEY = `the definition has no release key, so nodes without one verify nothing; run ${COMMAND} sign-key create release.key, and set release.public_key`;

/** The public key, as the text of its file. */
export function releaseKeyOf(definition: Pick<Definition, 'release'>): string | undefined {
  const key = publicReleaseKey(definition);
  return key && publicKeyText(key);
}

export function publicReleaseKey({ release }: Pick<Definition, 'release'>): PublicKey | undefined {
  const key = release.public_key === undefined ? undefined : parsePublicKey(release.public_key);
  if (typeof key === 'string') throw new Error(`the schema passed an invalid release key: ${key}`);
  return key;
}

/**
 * The key that signs: that of `--sign-key`, else the definition's if its file exists.
 *
 * @param forNodes nodes verify the result, so only the definition's key will do, if it names one
 * @throws OperatorError `sign-key.*`
 */
export async function signKeyFor(
  definition: Keyed,
  flag: string | undefined,
  forNodes: boolean,
): Promise<SignKey | undefined> {
  const wanted = publicReleaseKey(definition);
  if (wanted === undefined || (flag !== undefined && !forNodes))
    return flag === undefined ? undefined : readSignKey(path.resolve(flag));
  const own = path.resolve(path.dirname(definition.origin), definition.release.secret_key_file);
  const file = path.resolve(flag ?? own);
  const fix = `put the secret key ${keyName(wanted.id)} at ${own}, or pass it with --sign-key. If it is lost, see "Replace the release key" in docs/guides/verify.md`;
  if (!(await files.exists(file))) {
    if (!forNodes) return undefined;
    throw new OperatorError({
      code: 'sign-key.missing',
      message: `secret release key ${file} not found; nodes refuse what it has not signed`,
      fix,
    });
  }
  const key = await readSignKey(file);
  if (publicKeyText(publicKeyOf(key)) === publicKeyText(wanted)) return key;
  throw new OperatorError({
    code: 'sign-key.foreign',
    message: `${file} is the key ${keyName(key.id)}, but ${definition.origin} names the release key ${keyName(wanted.id)}`,
    fix,
  });
}

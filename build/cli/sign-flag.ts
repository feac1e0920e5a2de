import { loadDefinition } from '../definition/load.ts';
import type { SignKey } from '../trust/minisign.ts';
import { NO_RELEASE_KEY, signKeyFor } from '../trust/release-key.ts';
import { isUpgrade } from '../trust/seal.ts';
import type { Context } from './context.ts';

export const SIGN_KEY_FLAG = [
  '--sign-key <file>',
  "sign SHA256SUMS with this key (default: the definition's release key)",
] as const;

/** The key that signs a build of these plans; says so where there is none. @throws OperatorError `sign-key.*` */
export async function signKeyOfBuild(
  context: Context,
  flag: string | undefined,
  plans: readonly { readonly target: string }[],
): Promise<SignKey | undefined> {
  const definition = await loadDefinition(context.globals().definition);
  const forNodes = plans.some(({ target }) => isUpgrade(target));
  const key = await signKeyFor(definition, flag, forNodes);
  const { public_key, secret_key_file } = definition.release;
  if (public_key === undefined && forNodes) context.note(`clusteros: ${NO_RELEASE_KEY}`);
  if (public_key !== undefined && key === undefined)
    context.note(`clusteros: not signing: secret release key ${secret_key_file} not found`);
  return key;
}

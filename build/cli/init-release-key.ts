import * as path from 'node:path';
import { z } from 'zod';
import { keyLine } from '../../agent/node/release/minisign.ts';
import { readYaml } from '../../settings/yaml.ts';
import { definitionSchema, SECRET_KEY_NAME, type Settings } from '../definition/schema.ts';
import { files } from '../host.ts';
import { publicKeyOf } from '../trust/minisign.ts';
import { createSignKey, publicFileOf, readPublicKey, readSignKey } from '../trust/sign-key.ts';

interface ReleaseKeyFiles {
  readonly release: Settings['release'];
  readonly made: readonly string[];
  readonly kept: readonly string[];
}

/**
 * The release key for a new definition. Nodes may have pinned an earlier one, so a key is made only where neither the
 * old definition nor its folder has any.
 *
 * @throws OperatorError `sign-key.*`, `file.*`
 */
export async function releaseKeyBeside(definition: string): Promise<ReleaseKeyFiles> {
  const named = await releaseIn(definition);
  if (named?.public_key !== undefined) return { release: named, made: [], kept: [] };
  const secret = path.join(path.dirname(definition), SECRET_KEY_NAME);
  const open = publicFileOf(secret);
  const kept: string[] = [];
  for (const file of [secret, open]) if (await files.exists(file)) kept.push(file);
  if (kept.length === 0) await createSignKey(secret);
  const key = (await files.exists(open)) ? await readPublicKey(open) : publicKeyOf(await readSignKey(secret));
  const release = { public_key: keyLine(key), secret_key_file: SECRET_KEY_NAME };
  return { release, made: kept.length === 0 ? [secret, open] : [], kept };
}

/** The rest of a definition that is being replaced may be invalid. */
async function releaseIn(definition: string): Promise<Settings['release'] | undefined> {
  if (!(await files.exists(definition))) return undefined;
  const { value } = readYaml(await files.readBytes(definition));
  return z.object({ release: definitionSchema.shape.release }).safeParse(value).data?.release;
}

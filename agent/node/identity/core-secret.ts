/**
 * A closed cluster derives its key from a secret that only core nodes hold, and its certificate authorities from that
 * secret alone. The key carries a tag that says so: it travels by seed, token and rotation like any other key.
 */
import { createHmac } from 'node:crypto';
import * as path from 'node:path';
import * as z from 'zod';
import { files } from '../../base/host.ts';
import { readRecord } from '../../base/own-record.ts';
import { decodeKey } from './identity.ts';
import { oncePerSecret } from './once-per-secret.ts';

/** In base64, by the fingerprint of their cluster keys. */
export type CoreSecrets = Readonly<Record<string, string>>;

/** The other eight bytes of a key are the tag. */
const BODY_BYTES = 24;
const LIMIT = 4096;
const fileSchema = z.object({ version: z.literal(1), secrets: z.record(z.string(), z.string()) });

/** The cluster key of a core secret. Pure. */
export function keyOfSecret(secret: Uint8Array): Buffer {
  const body = createHmac('sha256', secret).update('clusteros/core-key/v1').digest().subarray(0, BODY_BYTES);
  return Buffer.concat([body, tagOf(body)]);
}

/** Whether the key was derived from a core secret. Pure. */
export function hasCoreSecret(key: Buffer): boolean {
  return hasTag(key);
}

const hasTag = oncePerSecret((key) => tagOf(key.subarray(0, BODY_BYTES)).equals(key.subarray(BODY_BYTES)));

export function secretsFile(state: string): string {
  return path.join(state, 'core.json');
}

/** Undefined without any. A damaged file counts as none: other core nodes give the secrets again. */
export async function loadSecrets(state: string): Promise<CoreSecrets | undefined> {
  const { secrets = {} } = (await readRecord(secretsFile(state), LIMIT, fileSchema)) ?? {};
  const valid = Object.entries(secrets).filter(([, secret]) => decodeKey(secret) !== undefined);
  return valid.length === 0 ? undefined : Object.fromEntries(valid);
}

/** Replaces all that were held. @throws AgentError of the disk */
export async function saveSecrets(state: string, secrets: CoreSecrets): Promise<void> {
  if (Object.keys(secrets).length === 0) return files.remove(secretsFile(state));
  await files.writeDurable(secretsFile(state), `${JSON.stringify({ version: 1, secrets })}\n`, 0o600);
}

function tagOf(body: Uint8Array): Buffer {
  return createHmac('sha256', body)
    .update('clusteros/core-tag/v1')
    .digest()
    .subarray(0, 32 - BODY_BYTES);
}

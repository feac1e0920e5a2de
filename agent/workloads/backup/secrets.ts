/** By which the cluster reaches its backups. They are in etcd, so every backup contains them, and no key rotation changes them. */
import { randomBytes } from 'node:crypto';
import * as z from 'zod';
import { AgentError } from '../../base/errors.ts';
import { parseValue, VALUE_LIMIT } from '../../base/records/records.ts';
import { CORE_ONLY } from '../../cluster/consensus/keys.ts';
import { defineOperation, type OperationContext } from '../../runtime/contract/operation.ts';
import { notNow } from '../../runtime/contract/preconditions.ts';

const KEY = `${CORE_ONLY}backup`;

const credentials = z.record(z.string().regex(/^[A-Z][A-Z0-9_]*$/), z.string());

const secretsSchema = z.object({
  /** In the names of its files: a reinstalled cluster must not expire the backups of the lost one. */
  series: z.string(),
  /** Of an Ed25519 key, in base64. */
  sshSeed: z.string(),
  resticPassword: z.string(),
  /** The operator's environment for restic. */
  credentials,
});
export type Secrets = z.infer<typeof secretsSchema>;

export const backupSecrets = defineOperation({
  method: 'POST',
  path: '/v1/backup/secrets',
  summary: 'show the secrets for backup targets, or set credentials for restic',
  request: z.strictObject({ credentials: credentials.optional() }),
  response: secretsSchema,
  needs: ['quorum'],
  async handle(context: OperationContext, request): Promise<Secrets> {
    const secrets = await ensureSecrets(context);
    if (request.credentials === undefined) return secrets;
    const next = { ...secrets, credentials: { ...secrets.credentials, ...request.credentials } };
    if (Buffer.byteLength(JSON.stringify(next)) > VALUE_LIMIT) {
      throw new AgentError({
        code: 'backup.credentials',
        exit: 'usage',
        message: 'the credentials exceed 8 KiB',
        fix: 'set unused variables to an empty value',
      });
    }
    await context.etcd.put(KEY, JSON.stringify(next));
    return next;
  },
});

async function ensureSecrets({ etcd }: Pick<OperationContext, 'etcd'>): Promise<Secrets> {
  const fresh: Secrets = {
    series: randomBytes(4).toString('hex'),
    sshSeed: randomBytes(32).toString('base64'),
    resticPassword: randomBytes(24).toString('hex'),
    credentials: {},
  };
  await etcd.txn({
    compare: [{ key: KEY, target: 'create', value: '0' }],
    success: [{ kind: 'put', key: KEY, value: JSON.stringify(fresh) }],
  });
  const secrets = parseValue(secretsSchema, (await etcd.range(KEY)).kvs[0]?.value ?? '');
  if (secrets === undefined) throw notNow('a newer agent wrote the secrets for backups');
  return secrets;
}

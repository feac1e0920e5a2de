import * as z from 'zod';
import { labelChangesSchema, labelsSchema } from '../config/labels.ts';
import { LABEL, STEP_NAMES } from '../config/settings.ts';
import { ACCOUNT_NAME, YESCRYPT } from '../config/users.ts';

/**
 * The values below `/clusteros/v1/`, as other nodes wrote them: any holder of the cluster key can write there, so
 * that each is checked in shape and size. Whether a card is true is for the cards controller to say.
 */

/** Bytes of a value that are looked at. */
export const VALUE_LIMIT = 8 * 1024;

const base64 = (limit: number) =>
  z
    .string()
    .max(limit)
    .regex(/^[A-Za-z0-9+/]*={0,2}$/);

/** base58 of 32 bytes. */
export const nodeId = z.string().regex(/^[1-9A-HJ-NP-Za-km-z]{32,44}$/);
export const ipv4 = z.ipv4();
export const nodeName = z.string().regex(LABEL);
export const roleName = z.string().regex(/^[a-z0-9]([a-z0-9-]{0,30}[a-z0-9])?$/);
export const tokenId = z.string().regex(/^[A-Za-z0-9_-]{1,64}$/);

const signedCard = z.object({ body: base64(6_000), signature: base64(128), mac: base64(64) });

const moment = z
  .string()
  .max(40)
  .refine((text) => Number.isFinite(Date.parse(text)), 'expected a time in ISO 8601');

export const nodeRecord = z.object({
  signed: signedCard,
  registeredAt: moment,
  labels: labelsSchema.optional().catch(undefined),
  settings: z.record(z.string(), z.string()).optional().catch(undefined),
});

export const holderRecord = z.object({
  id: nodeId,
  since: moment,
  address: ipv4.optional(),
  /** Random for each attempt to take the role, so that an attempt without an answer is known again. */
  attempt: z.string().max(64).optional(),
  /** Seconds of silence after which another may take over. */
  lease: z.number().min(1).max(60).optional(),
  /** Counts the signs of life. */
  beat: z.int().min(0).optional(),
});

export const WORDS_LIMIT = 200;
const words = z.string().max(WORDS_LIMIT);

/** Printed on an operator's terminal: no control characters, no escape sequences. */
const shownWords = words.transform((text) => text.replace(/[^\x20-\x7e]/g, '?'));

export const moveRecord = z.object({
  to: nodeId,
  answer: z.union([z.literal('ready'), z.object({ reason: shownWords, endedBy: shownWords })]).optional(),
});

/** Of a role's work, by its holder. */
export const roleReport = z.object({
  fence: z.string().regex(/^\d{1,20}$/),
  summary: shownWords,
  numbers: z
    .record(z.string().regex(/^[a-z][a-z0-9_]{0,40}$/), z.number())
    .refine((numbers) => Object.keys(numbers).length <= 50)
    .optional(),
});

export const timersReport = z.object({
  need: z.enum(STEP_NAMES),
  runs: z.enum(STEP_NAMES).optional(),
  fixed: z.boolean().optional(),
  why: words.optional(),
});

export const timersAgreement = z.object({
  step: z.enum(STEP_NAMES),
  why: words,
  calmSeconds: z.int().min(1).max(86_400),
  direction: z.enum(['faster', 'slower']).optional(),
});

/** Older ones have no name. */
export const evictedRecord = z.object({ name: nodeName.optional(), meshKey: base64(64).optional() });

export const admissionRecord = z.object({
  closed: z.boolean(),
  /** Of replaced cluster keys, which seeds may hold: enough for a machine to ask for admission, and for nothing else. */
  seeds: z.array(z.object({ fingerprint: z.string().max(8), channel: base64(64) })).max(32),
});

export const waitingRecord = z.object({ name: nodeName, address: z.string().max(64), admitted: z.boolean() });

export const labelsRecord = z.object({ changes: labelChangesSchema });

export const tokenRecord = z.object({
  key: base64(128),
  /** By the clock of the node that made it: for people. */
  expires: moment,
  ttlSeconds: z.int().min(1).max(100_000_000).optional(),
  usesLeft: z.int().min(0).max(1_000_000),
  note: z.string().max(200).optional(),
});

export const accountName = z.string().regex(ACCOUNT_NAME);

/** Above the accounts of single nodes, below what systemd gives to services; see `userdbctl user`. */
export const ACCOUNT_IDS = { first: 20_000, last: 59_999 } as const;
/** What an operator may choose. The others belong to the system (https://systemd.io/UIDS-GIDS), or overflow in programs. */
export const CHOSEN_IDS = [
  { first: 1_000, last: ACCOUNT_IDS.last },
  { first: 65_536, last: 2 ** 31 - 1 },
] as const;
export const accountId = z
  .int()
  .refine((id) => CHOSEN_IDS.some(({ first, last }) => id >= first && id <= last));
/** The group `users` of every Debian and Ubuntu, and of many file servers. It gives no rights. */
export const USERS_GROUP_ID = 100;
export const primaryGroupId = accountId.or(z.literal(USERS_GROUP_ID));
export const loginShell = z.string().regex(/^(?:\/[\w.+-]{1,60}){1,8}$/);
export const nextAccountId = z
  .int()
  .min(ACCOUNT_IDS.first)
  .max(ACCOUNT_IDS.last + 1);

/** A line of sshd's authorized_keys. */
export const sshKey = z.string().regex(/^[^\p{Cc}]{1,8000}$/u);
export const yescryptHash = z.string().regex(YESCRYPT);

export const accountRecord = z.object({
  id: accountId,
  /** Of its primary group; the same as `id` when absent. */
  gid: primaryGroupId.optional(),
  shell: loginShell.optional(),
  /** How often its logins to the notebooks were ended. */
  logouts: z.int().optional(),
  keys: z.array(sshKey),
  password: yescryptHash.optional(),
  /** What a worker gets in the place of `password`. */
  hasPassword: z.boolean().optional(),
  /** For one login to the notebooks: SHA-256 of its secret, and its end in seconds since 1970. */
  link: z.object({ digest: z.string().regex(/^[0-9a-f]{64}$/), until: z.int() }).optional(),
  disabled: z.boolean().optional(),
  /** Ids. One of a group that was removed means nothing, and goes before another group gets it. */
  groups: z.array(z.int().min(1)),
});

export const groupRecord = z.object({ id: accountId });

/**
 * Of each record in etcd, and of a card. Only what an older agent would misread raises it, and a newer agent writes that
 * only when all members can read it; until then it adds keys, which older agents pass over.
 */
const RECORD_VERSION = 1;

/** Whether only a newer agent can read a record: it is ignored, and stays as it is. One without a version has 1. */
export function isForNewer(record: unknown): boolean {
  if (typeof record !== 'object' || record === null || !('version' in record)) return false;
  return typeof record.version === 'number' && record.version > RECORD_VERSION;
}

/**
 * The JSON of a value by its schema, or undefined. Never throws.
 *
 * @param anyVersion read what is known of a newer record too
 */
export function parseValue<T>(schema: z.ZodType<T>, value: string, anyVersion = false): T | undefined {
  const record = jsonIn(value);
  if (!anyVersion && isForNewer(record)) return undefined;
  const { success, data } = schema.safeParse(record);
  return success ? data : undefined;
}

/** Undefined for what is no JSON or too large. Never throws. */
export function jsonIn(value: string): unknown {
  if (Buffer.byteLength(value) > VALUE_LIMIT) return undefined;
  try {
    return JSON.parse(value);
  } catch {
    return undefined;
  }
}

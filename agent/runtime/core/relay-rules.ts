/**
 * What a worker may ask of etcd, and what it sees. A request passes only in the form of `etcd/requests.ts`, since etcd's
 * gateway knows other spellings of each field. Pure.
 */
import * as z from 'zod';
import { KEYS, PREFIX } from '../../base/records/keys.ts';
import { accountRecord, parseValue, VALUE_LIMIT } from '../../base/records/records.ts';
import { wishKey } from '../../cluster/consensus/keys.ts';
import { endOfPrefix } from '../../cluster/etcd/requests.ts';

/** Who asks, and what the relay knows of the others. */
export interface Worker {
  readonly id: string;
  readonly name: string;
  /** In the mesh. */
  readonly address: string;
  isAlive(node: string): boolean;
  /** See `Workload.mayKeep`. @param revision of the record that it replaces */
  mayKeep(workload: string, value: string, revision: string): boolean;
}

const OURS = '/clusteros/';
const SEALED = KEYS.sealedSecret('', '').slice(0, -1);

const encode = (text: string) => Buffer.from(text).toString('base64');
const decode = (bytes: string) => Buffer.from(bytes, 'base64').toString();
const bytes = z.string().refine((text) => encode(decode(text)) === text);
const number = z.string().regex(/^\d{1,20}$/);

const keys = { key: bytes, range_end: z.string().optional() };
const range = z.strictObject({
  ...keys,
  ...{ serializable: z.boolean().optional(), keys_only: z.boolean().optional() },
  ...{ revision: number.optional(), limit: number.optional() },
  // An order by value would reveal it.
  ...{ sort_order: z.literal('DESCEND').optional(), sort_target: z.literal('MOD').optional() },
});
const put = z.strictObject({ key: bytes, value: bytes });
const removal = z.strictObject({ key: bytes });
const compare = z.strictObject({
  key: bytes,
  result: z.literal('EQUAL'),
  target: z.enum(['CREATE', 'MOD', 'VALUE']),
  ...{ create_revision: number.optional(), mod_revision: number.optional(), value: bytes.optional() },
});
const operation = z.union([
  z.strictObject({ request_put: put }),
  z.strictObject({ request_delete_range: removal }),
]);
const txn = z.strictObject({
  compare: z.array(compare).max(8),
  success: z.array(operation).max(8),
  failure: z.tuple([]),
});
const watch = z.strictObject({
  create_request: z.strictObject({ ...keys, start_revision: number, progress_notify: z.boolean() }),
});

type Txn = z.infer<typeof txn>;

/** Whether the worker may send this body to this path of etcd's gateway. Never throws. */
export function mayAsk(worker: Worker, path: string, body: unknown): boolean {
  const holds = <T>(schema: z.ZodType<T>, rule: (request: T) => boolean) => {
    const { data } = schema.safeParse(body);
    return data !== undefined && rule(data);
  };
  const alone = (change: Txn['success'][number]) =>
    mayWrite(worker, { compare: [], success: [change], failure: [] });
  switch (path) {
    case '/v3/cluster/member/list':
    case '/v3/maintenance/status':
      return holds(z.strictObject({}), () => true);
    case '/v3/kv/range':
      return holds(range, mayRead);
    case '/v3/watch':
      return holds(watch, ({ create_request }) => mayRead(create_request));
    case '/v3/kv/put':
      return holds(put, (request_put) => alone({ request_put }));
    case '/v3/kv/deleterange':
      return holds(removal, (request_delete_range) => alone({ request_delete_range }));
    case '/v3/kv/txn':
      return holds(txn, (request) => mayWrite(worker, request));
    default:
      return false;
  }
}

/** An answer of etcd, or a line of a watch, without secrets. Their keys stay: a watch counts on every revision. */
export function withoutSecrets(answer: string): string {
  const parsed = JSON.parse(answer) as {
    kvs?: Stored[];
    result?: { events?: { kv: Stored }[] };
  };
  const secret = [...(parsed.kvs ?? []), ...(parsed.result?.events ?? []).map(({ kv }) => kv)].filter(
    ({ key, value }) => value !== undefined && isSecret(decode(key)),
  );
  for (const kv of secret)
    kv.value = decode(kv.key).startsWith(SEALED) ? '' : encode(publicAccount(decode(kv.value ?? '')));
  return secret.length === 0 ? answer : JSON.stringify(parsed);
}

interface Stored {
  readonly key: string;
  value?: string;
}

function isSecret(key: string): boolean {
  return key.startsWith(KEYS.account('')) || key.startsWith(SEALED);
}

function publicAccount(value: string): string {
  const record = parseValue(accountRecord, value);
  if (record === undefined) return '';
  const { password, link: _, ...rest } = record;
  return JSON.stringify({ ...rest, hasPassword: password !== undefined });
}

/** Not the keys of other programs. The empty key is the client's probe for a quorum. */
function mayRead({ key, range_end }: { key: string; range_end?: string | undefined }): boolean {
  const name = decode(key);
  if (range_end === undefined) return name === '\0' || name.startsWith(OURS);
  return name.startsWith(OURS) && range_end === endOfPrefix(name);
}

function mayWrite(worker: Worker, { compare, success }: Txn): boolean {
  const { id } = worker;
  const required = (key: string, target: string) =>
    compare.find((it) => decode(it.key) === key && it.target === target);
  const ownerOf = (key: string) => decode(required(key, 'VALUE')?.value ?? '');
  const isFree = (key: string) => required(key, 'CREATE')?.create_revision === '0';
  const own = [KEYS.node, KEYS.timersOf, KEYS.rotationAck, KEYS.quietAck, KEYS.leaving]
    .map((keyOf) => keyOf(id))
    .concat(wishKey('lost', id));
  const [name, address] = [KEYS.name(worker.name), KEYS.address(worker.address)];
  // A machine that was installed again takes its name from its former identity.
  const former = ownerOf(name) !== '' && !worker.isAlive(ownerOf(name)) ? ownerOf(name) : undefined;
  const isClaim = (key: string) => [KEYS.name(''), KEYS.address('')].some((prefix) => key.startsWith(prefix));

  const mayPut = (key: string, value: string): boolean => {
    if (key === name) return value === id && (isFree(key) || former !== undefined);
    if (key === address) return value === id && isFree(key);
    if (!key.startsWith(KEYS.kept(''))) return own.includes(key);
    return worker.mayKeep(key.slice(KEYS.kept('').length), value, required(key, 'MOD')?.mod_revision ?? '');
  };
  const mayDelete = (key: string) =>
    own.includes(key) ||
    (isClaim(key) && ownerOf(key) === id) ||
    (former !== undefined && key === KEYS.node(former));

  // A comparison with a secret would confirm a guess.
  if (!compare.every(({ key }) => decode(key).startsWith(PREFIX) && !isSecret(decode(key)))) return false;
  return success.every((change) => {
    if (!('request_put' in change)) return mayDelete(decode(change.request_delete_range.key));
    const value = decode(change.request_put.value);
    return value.length <= VALUE_LIMIT && mayPut(decode(change.request_put.key), value);
  });
}

import { isDeepStrictEqual } from 'node:util';
import type * as z from 'zod';
import type { LabelChanges } from '../../base/config/labels.ts';
import { KEYS, PREFIX } from '../../base/records/keys.ts';
import {
  accountName,
  accountRecord,
  admissionRecord,
  evictedRecord,
  groupRecord,
  holderRecord,
  ipv4,
  labelsRecord,
  moveRecord,
  nextAccountId,
  nodeId,
  nodeName,
  nodeRecord,
  parseValue,
  roleName,
  roleReport,
  timersAgreement,
  timersReport,
  tokenId,
  tokenRecord,
  VALUE_LIMIT,
  waitingRecord,
} from '../../base/records/records.ts';
import type { Agreement, Report } from '../timers/agree.ts';
import type {
  Account,
  AccountGroup,
  Holder,
  Kept,
  Move,
  RegisteredNode,
  Registry,
  RoleReport,
  Token,
  Waiting,
} from './registry.ts';

/** What the reducer needs of etcd's key-value. */
export interface Entry {
  readonly key: string;
  readonly value: string;
  readonly createRevision: string;
  readonly modRevision: string;
  /** '0' without one. */
  readonly lease: string;
}

interface Reduced {
  readonly registry: Registry;
  /** Keys whose names or values are malformed or too large, and were left out. */
  readonly ignored: readonly string[];
}

/**
 * The registry that some key-values make; sorted, so that the same state is the same value. Pure, never throws.
 *
 * @param before its parts that have not changed stay the same objects, which readers then need not compare
 */
export function registryOf(entries: Iterable<Entry>, before?: Registry): Reduced {
  const found = nothingFound();
  const ignored: string[] = [];
  const readers = readersInto(found);
  for (const entry of entries) {
    if (entry.key === KEYS.rotation) found.rotationStamp = entry.modRevision;
    const [, kind = '', name = ''] = /^([a-z]+)\/(.+)$/s.exec(withoutPrefix(entry.key)) ?? [];
    // Kinds that we do not know are another version's or another part's.
    const read = Object.hasOwn(readers, kind) ? readers[kind] : undefined;
    if (read !== undefined && !read(name, entry)) ignored.push(entry.key.slice(0, 200));
  }
  const parts = Object.entries(sorted(found)).map(([name, part]) => {
    const old = before?.[name as keyof Registry];
    return [name, isDeepStrictEqual(old, part) ? old : part];
  });
  return { registry: Object.fromEntries(parts), ignored };
}

/** The valid records, in the order of the entries. */
interface Found {
  readonly nodes: RegisteredNode[];
  readonly addresses: [string, string][];
  readonly names: [string, string][];
  readonly holders: Holder[];
  readonly evicted: string[];
  readonly evictedNames: [string, string][];
  readonly tokens: Token[];
  readonly labels: [string, LabelChanges][];
  readonly moves: [string, Move][];
  readonly reports: [string, Report][];
  readonly roleReports: [string, RoleReport][];
  readonly kept: [string, Kept][];
  readonly users: Account[];
  readonly groups: AccountGroup[];
  readonly first: string[];
  readonly waiting: Waiting[];
  admission?: Registry['admission'] | undefined;
  rotationStamp?: string;
  locksOut?: true;
  settingsStamp?: string;
  membersStamp?: number;
  nextId?: number | undefined;
  accountsRevision?: string;
  agreed?: Agreement | undefined;
  turn?: string | undefined;
}

function nothingFound(): Found {
  return {
    nodes: [],
    addresses: [],
    names: [],
    holders: [],
    evicted: [],
    evictedNames: [],
    tokens: [],
    labels: [],
    moves: [],
    reports: [],
    roleReports: [],
    kept: [],
    users: [],
    groups: [],
    first: [],
    waiting: [],
  };
}

/** A reader for each kind of key; it returns whether the entry is valid. */
function readersInto(found: Found): Readonly<Record<string, (name: string, entry: Entry) => boolean>> {
  const stamp = (_name: string, { modRevision }: Entry) => {
    found.membersStamp = Math.max(found.membersStamp ?? 0, Number(modRevision));
    return true;
  };
  return {
    ...{ members: stamp, leaving: stamp, lost: stamp },
    nodes: (id, entry) => {
      const node = nodeOf(id, entry);
      return node !== undefined && found.nodes.push(node) > 0;
    },
    accounts: (name, entry) => {
      const user = accountOf(name, entry);
      return user !== undefined && found.users.push(user) > 0;
    },
    groups: (name, { value }) => {
      const record = parseValue(groupRecord, value);
      return matches(accountName, name) && record !== undefined && found.groups.push({ name, ...record }) > 0;
    },
    first: (name) => matches(accountName, name) && found.first.push(name) > 0,
    ids: (name, { value, modRevision }) => {
      if (name === 'changed') found.accountsRevision = modRevision;
      if (name === 'accounts') found.nextId = parseValue(nextAccountId, value);
      return name !== 'accounts' || found.nextId !== undefined;
    },
    addresses: (ip, entry) => {
      const claim = addressOf(ip, entry);
      return claim !== undefined && found.addresses.push(claim) > 0;
    },
    names: (name, entry) => {
      const claim = nameClaimOf(name, entry);
      return claim !== undefined && found.names.push(claim) > 0;
    },
    roles: (role, { value, createRevision: fence }) => {
      const record = parseValue(holderRecord, value);
      if (!matches(roleName, role) || record === undefined) return false;
      const { id, since, address } = record;
      return (
        found.holders.push({ role, id, fence, since, ...(address === undefined ? {} : { address }) }) > 0
      );
    },
    reports: (role, { value }) => {
      const record = parseValue(roleReport, value);
      return matches(roleName, role) && record !== undefined && found.roleReports.push([role, record]) > 0;
    },
    kept: (workload, { value, modRevision: revision }) =>
      matches(roleName, workload) && found.kept.push([workload, { value, revision }]) > 0,
    evicted: (id, { value }) => {
      if (!matches(nodeId, id) || value.length > VALUE_LIMIT) return false;
      const name = parseValue(evictedRecord, value)?.name;
      if (name !== undefined) found.evictedNames.push([id, name]);
      return found.evicted.push(id) > 0;
    },
    moves: (role, { value, lease, createRevision: fence, modRevision: revision }) => {
      const record = parseValue(moveRecord, value);
      // Without a lease it would never end.
      if (!matches(roleName, role) || record === undefined || lease === '0') return false;
      return found.moves.push([role, { ...record, lease, fence, revision }]) > 0;
    },
    labels: (id, entry) => {
      const changes = labelsOf(id, entry);
      return changes !== undefined && found.labels.push([id, changes]) > 0;
    },
    timers: (name, { value }) => {
      const [, id] = /^nodes\/(.+)$/.exec(name) ?? [];
      if (name === 'agreed') found.agreed = parseValue(timersAgreement, value);
      if (name === 'agreed') return found.agreed !== undefined;
      // A turn of an invalid node is ended like that of a non-voter: otherwise no voter would ever get one again.
      if (name === 'turn') found.turn = value;
      if (name === 'turn') return matches(nodeId, value);
      const report = parseValue(timersReport, value);
      return (
        id !== undefined &&
        matches(nodeId, id) &&
        report !== undefined &&
        found.reports.push([id, report]) > 0
      );
    },
    admission: (name, { value }) => {
      if (name === 'lock-out') found.locksOut = true;
      if (name === 'state') found.admission = parseValue(admissionRecord, value);
      return name !== 'state' || found.admission !== undefined;
    },
    settings: (name, { value }) => {
      if (name === 'stamp') found.settingsStamp = value;
      return true;
    },
    waiting: (id, { value }) => {
      const record = parseValue(waitingRecord, value);
      return matches(nodeId, id) && record !== undefined && found.waiting.push({ id, ...record }) > 0;
    },
    tokens: (id, { value }) => {
      const record = parseValue(tokenRecord, value);
      return matches(tokenId, id) && record !== undefined && found.tokens.push({ id, ...record }) > 0;
    },
  };
}

function sorted(found: Found): Registry {
  const { nodes, addresses, names, labels, evicted, evictedNames, tokens } = found;
  const { holders, moves, roleReports, kept } = found;
  const { nextId, accountsRevision: revision, users, groups, first } = found;
  const { agreed, turn, reports, admission, locksOut, waiting, settingsStamp, membersStamp } = found;
  return {
    nodes: nodes.sort(by(({ id }) => id)),
    addresses: Object.fromEntries(addresses.sort(by(([ip]) => ip))),
    names: Object.fromEntries(names.sort(by(([name]) => name))),
    holders: holders.sort(by(({ role }) => role)),
    evicted: evicted.sort(),
    ...(evictedNames.length === 0
      ? {}
      : { evictedNames: Object.fromEntries(evictedNames.sort(by(([id]) => id))) }),
    tokens: tokens.sort(by(({ id }) => id)),
    ...(found.rotationStamp && { rotationStamp: found.rotationStamp }),
    ...(admission && { admission }),
    ...(settingsStamp && { settingsStamp }),
    ...(membersStamp && { membersStamp }),
    ...(locksOut && { locksOut }),
    ...(waiting.length === 0 ? {} : { waiting: waiting.sort(by(({ id }) => id)) }),
    ...(moves.length === 0 ? {} : { moves: Object.fromEntries(moves.sort(by(([role]) => role))) }),
    ...(roleReports.length === 0
      ? {}
      : { reports: Object.fromEntries(roleReports.sort(by(([role]) => role))) }),
    ...(kept.length === 0 ? {} : { kept: Object.fromEntries(kept.sort(by(([name]) => name))) }),
    ...(labels.length === 0 ? {} : { labels: Object.fromEntries(labels.sort(by(([id]) => id))) }),
    ...(nextId === undefined
      ? {}
      : {
          accounts: {
            ...{ nextId, users: users.sort(by(nameOf)), groups: groups.sort(by(nameOf)) },
            ...(revision === undefined ? {} : { revision }),
            ...(first.length === 0 ? {} : { first: first.sort() }),
          },
        }),
    ...(agreed === undefined && reports.length === 0
      ? {}
      : { timers: { agreed, turn, reports: Object.fromEntries(reports.sort(by(([id]) => id))) } }),
  };
}

/** A node is a member also when newer agents describe it differently: names and Kubernetes go by this list. */
const nodeOf = once((id, { value }): RegisteredNode | undefined => {
  const record = matches(nodeId, id) ? parseValue(nodeRecord, value, true) : undefined;
  return record === undefined ? undefined : { id, ...record };
});

const accountOf = once((name, { value }): Account | undefined => {
  const record = matches(accountName, name) ? parseValue(accountRecord, value) : undefined;
  return record === undefined ? undefined : { name, ...record };
});

const [addressOf, nameClaimOf] = [claimBy(ipv4), claimBy(nodeName)];

const labelsOf = once((id, { value }) =>
  matches(nodeId, id) ? parseValue(labelsRecord, value)?.changes : undefined,
);

function claimBy(schema: z.ZodType) {
  return once((name, { value }): [string, string] | undefined =>
    matches(schema, name) && matches(nodeId, value) ? [name, value] : undefined,
  );
}

/** What an entry says does not change, and most entries are the ones of before. */
function once<T extends object>(read: (name: string, entry: Entry) => T | undefined): typeof read {
  const known = new WeakMap<Entry, T>();
  return (name, entry) => {
    const before = known.get(entry);
    if (before !== undefined) return before;
    const value = read(name, entry);
    if (value !== undefined) known.set(entry, value);
    return value;
  };
}

function nameOf({ name }: { readonly name: string }): string {
  return name;
}

function withoutPrefix(key: string): string {
  return key.startsWith(PREFIX) ? key.slice(PREFIX.length) : '';
}

function matches(schema: z.ZodType, value: string): boolean {
  return schema.safeParse(value).success;
}

function by<T>(keyOf: (item: T) => string): (a: T, b: T) => number {
  return (a, b) => (keyOf(a) < keyOf(b) ? -1 : keyOf(a) > keyOf(b) ? 1 : 0);
}

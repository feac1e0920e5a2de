/**
 * Accounts as the records that systemd reads from a folder: nss-systemd(8), https://systemd.io/USER_RECORD. They hold
 * without etcd, agent and network. Pure.
 */
import { SHARED_HOMES } from '../../base/config/home.ts';
import type { SmallFile } from '../../base/host/small-files.ts';
import { ACCOUNT_IDS, USERS_GROUP_ID } from '../../base/records/records.ts';
import type { Account, Accounts } from '../registry/registry.ts';
import { gidOf } from './ids.ts';
import { ADMINS, SYSTEM_GROUPS } from './system-groups.ts';

type Records = ReadonlyMap<string, SmallFile>;

/** Marks the records of the agent: operators may put their own into the same folder. */
export const SERVICE = 'org.clusteros.node-agent';
export const SHELL = '/bin/bash';
const [READABLE, SECRET] = [0o644, 0o600];

interface Host {
  /** Whether the home directories are those of all nodes. */
  readonly isShared: boolean;
  /** Whether its system reads {@link USER_TABLE}. */
  readonly hasTable?: boolean;
  /** See `rootGroupsIn`. */
  readonly rootGroups?: readonly string[];
}

/** @param system names and ids that the system uses itself: those accounts are left out */
export function recordsOf({ users, groups }: Accounts, system: ReadonlySet<string>, host: Host): Records {
  const people = users.filter((it) => !isTaken(it, system));
  const onNode = (group: Group) => withoutRoot(group, people, host);
  const shown = groups.filter((it) => !isTaken(it, system)).map(onNode);
  const own = ownGroups(people, groups).map(onNode);
  const shared = [...SYSTEM_GROUPS, ...shown].map((group) => ({
    ...group,
    members: people.filter((user) => user.groups.includes(group.id)).map(({ name }) => name),
  }));
  // First: an account must not appear without its groups. Long lines come last, where few lookups read them.
  const groupTable = tableOf([...own, ...shared]);
  const files = new Map<string, SmallFile>([[GROUP_TABLE, groupTable]]);
  if (host.hasTable) files.set(GROUP_INDEX, indexOf(groupTable));
  for (const { name, id } of [...shown, ...own]) addGroup(files, name, id);
  for (const { name, members } of shared)
    for (const member of members) files.set(`${member}:${name}.membership`, record({}));
  for (const user of people) addUser(files, user, host);
  if (host.hasTable) files.set(USER_TABLE, userTableOf(people, host));
  return files;
}

type Group = Pick<Account, 'name' | 'id'>;

/** A primary group that is no group of the cluster or the system has the name of its first account. */
function ownGroups(people: readonly Account[], groups: readonly Group[]): Group[] {
  const named = new Set([USERS_GROUP_ID, ...groups.map(({ id }) => id)]);
  const first = new Map(people.filter(({ gid }) => gid === undefined).map((user) => [user.id, user]));
  for (const user of people) if (!first.has(gidOf(user))) first.set(gidOf(user), user);
  return [...first].filter(([id]) => !named.has(id)).map(([id, { name }]) => ({ name, id }));
}

/** A group whose name would give root to somebody who is no administrator keeps its id, under a name that no account has. */
function withoutRoot({ name, id }: Group, people: readonly Account[], { rootGroups = [] }: Host): Group {
  const gains = (user: Account) =>
    (gidOf(user) === id || user.groups.includes(id)) && !user.groups.includes(ADMINS.id);
  return { name: rootGroups.includes(name) && people.some(gains) ? `clusteros-${name}` : name, id };
}

/** With the id of a user of the system, an account would own the files of that user. */
export function isTaken(
  { name, id, gid = id }: Pick<Account, 'name' | 'id' | 'gid'>,
  system: ReadonlySet<string>,
): boolean {
  return system.has(name) || system.has(String(id)) || (gid !== USERS_GROUP_ID && system.has(String(gid)));
}

/** On a node with the label `login`, for the layer `job_logins`. */
export const LOGIN_NODE = 'clusteros.login-node';

export function withLoginNode(records: Records): Records {
  return new Map(records).set(LOGIN_NODE, record({}));
}

/** The groups once more, as group(5), for the layer `account_tables`. */
export const GROUP_TABLE = 'clusteros.group-table';

/** Where each id is in {@link GROUP_TABLE}. Without it libnss-cache makes a system call for each line that it passes. */
export const GROUP_INDEX = 'clusteros.group-index';

/** The users once more, as passwd(5), for the same layer. */
export const USER_TABLE = 'clusteros.user-table';

/** The public keys of an account once more, as authorized_keys of sshd(8), for the same layer. */
export function keysFileOf(name: string): string {
  return `${name}.ssh-keys`;
}

function tableOf(groups: readonly { name: string; id: number; members?: readonly string[] }[]) {
  const lines = groups.map(({ name, id, members = [] }) => `${name}:x:${id}:${members.join()}\n`);
  return { text: `# ${SERVICE}\n${lines.join('')}`, mode: READABLE };
}

/**
 * Lines of one length, sorted: the id and its byte in the table, each followed by NUL. The first line is found by no id.
 *
 * Source: libnss-cache 0.22, nss_cache.c, `_nss_cache_bsearch2`.
 */
function indexOf({ text }: { readonly text: string }): SmallFile {
  const places = [...text.matchAll(/^[^:\n]+:x:(\d+):/gm)].map(({ 1: id, index }) => `${id}\0${index}`);
  const lines = [`# ${SERVICE}`, ...places.sort()].map((line) => `${line.padEnd(31, '\0')}\n`);
  return { text: lines.join(''), mode: READABLE };
}

function userTableOf(people: readonly Account[], { isShared }: Host): SmallFile {
  const lines = people.map(
    ({ name, id, gid = id, shell = SHELL }) =>
      `${name}:x:${id}:${gid}:${name}:${homeOf(name, isShared)}:${shell}\n`,
  );
  return { text: `# ${SERVICE}\n${lines.join('')}`, mode: READABLE };
}

function addGroup(files: Map<string, SmallFile>, groupName: string, gid: number): void {
  files.set(`${groupName}.group`, record({ groupName, gid, disposition: 'regular' }));
  files.set(`${gid}.group`, { target: `${groupName}.group` });
}

function addUser(
  files: Map<string, SmallFile>,
  { name, id, gid = id, shell = SHELL, keys, password, link, disabled, logouts }: Account,
  { isShared, hasTable }: Host,
): void {
  const secrets = disabled
    ? {}
    : {
        ...(password === undefined ? {} : { hashedPassword: [password] }),
        ...(keys.length === 0 ? {} : { sshAuthorizedKeys: keys }),
      };
  const user = {
    ...{ userName: name, uid: id, gid, disposition: 'regular' },
    ...{ homeDirectory: homeOf(name, isShared), shell },
    ...(disabled ? { locked: true } : {}),
    // For the hub of the notebooks.
    ...(logouts === undefined ? {} : { clusterosLogouts: logouts }),
  };
  // First: who sees the count of logouts rise must not find the old password.
  files.set(`${name}.user-privileged`, record({ privileged: secrets }, SECRET));
  files.set(`${name}.user`, record(user));
  // nss-systemd lists the users by these links: beside the table, `getent passwd` would show each one twice.
  for (const kind of hasTable ? [] : ['user', 'user-privileged'])
    files.set(`${id}.${kind}`, { target: `${name}.${kind}` });
  if (secrets.sshAuthorizedKeys !== undefined)
    files.set(keysFileOf(name), { text: `# ${SERVICE}\n${keys.join('\n')}\n`, mode: READABLE });
  // For the helper of the notebooks; systemd ignores it.
  if (link !== undefined && !disabled) files.set(`${name}.login-link`, record(link, SECRET));
}

/** @param isShared see `sharesHomes` */
export function homeOf(name: string, isShared: boolean): string {
  return `${isShared ? SHARED_HOMES : '/home'}/${name}`;
}

function record(fields: object, mode = READABLE): SmallFile {
  return { text: `${JSON.stringify({ service: SERVICE, ...fields })}\n`, mode };
}

/** What makes the folder hold the wanted records, and what others have put there: first removed, then written. */
export function planRecords(
  wanted: Records,
  found: Records,
): { readonly written: Records; readonly removed: readonly string[] } {
  const differs = (name: string) => !isSame(found.get(name), wanted.get(name));
  // It goes before its table changes: libnss-cache tells an outdated index only by the second of its last change.
  const isOutdated = (name: string) => name === GROUP_INDEX && differs(GROUP_TABLE);
  const written = [...wanted].filter(([name]) => {
    const there = found.get(name);
    const mayWrite = there === undefined || isOurs(name, there, found) || isEmpty(there);
    return mayWrite && (differs(name) || isOutdated(name));
  });
  // The name of a membership alone grants it. One in a group of this machine is the operator's.
  const isLeftEmpty = (name: string, file: SmallFile) => {
    const [, user, group] = /^(.+):(.+)\.membership$/.exec(name) ?? [];
    const isShared = wanted.has(`${group}.group`) || SYSTEM_GROUPS.some((it) => it.name === group);
    return isEmpty(file) && wanted.has(`${user}.user`) && isShared;
  };
  const removed = [...found].filter(
    ([name, file]) =>
      isOutdated(name) || (!wanted.has(name) && (isOurs(name, file, found) || isLeftEmpty(name, file))),
  );
  return { written: new Map(written), removed: removed.map(([name]) => name) };
}

/** Names of the users and groups whose records others have put into the folder. */
export function namesOfOthers(found: Records): readonly string[] {
  return [...found]
    .filter(([name, file]) => !isOurs(name, file, found) && !isEmpty(file))
    .flatMap(([name]) => /^(.+)\.(?:user|group)$/.exec(name)?.[1] ?? []);
}

/** A power cut can leave a new file so. */
function isEmpty(file: SmallFile): boolean {
  return 'text' in file && file.text === '';
}

/** Links are those of ids. The ids of our range are ours, and any other whose record is ours or gone. */
function isOurs(name: string, file: SmallFile, found: Records): boolean {
  if ('text' in file) return file.text.includes(SERVICE);
  const id = Number(/^\d+/.exec(name)?.[0]);
  if (id >= ACCOUNT_IDS.first && id <= ACCOUNT_IDS.last) return true;
  if (Number.isNaN(id) || file.target.includes('/')) return false;
  const target = found.get(file.target);
  return target === undefined || ('text' in target && (isEmpty(target) || target.text.includes(SERVICE)));
}

function isSame(a: SmallFile | undefined, b: SmallFile | undefined): boolean {
  if (a === undefined || b === undefined) return false;
  if ('text' in a) return 'text' in b && a.text === b.text && a.mode === b.mode;
  return 'target' in b && a.target === b.target;
}

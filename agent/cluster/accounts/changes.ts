import { AgentError, expected, isExpected } from '../../base/errors.ts';
import { clock } from '../../base/host.ts';
import { loginShell } from '../../base/records/records.ts';
import { firstFew } from '../../base/terminal/table.ts';
import type { Done } from '../engine/done.ts';
import type { EtcdClient } from '../etcd/types.ts';
import type { Confirmations } from './confirmations.ts';
import { type ChosenIds, requireUsableIds } from './ids.ts';
import { viewOfKey } from './keys.ts';
import { newLinkSecret } from './login-link.ts';
import { disabledAccount, requireNewName, reserved, systemNames } from './names.ts';
import type { AccountRequest, ImportRequest, ImportResult } from './requests.ts';
import { requirePlainAccount, requirePlainGroup } from './rights.ts';
import { type AccountRecord, type AccountStore, createAccountStore } from './store.ts';
import { ADMINS, SYSTEM_GROUPS } from './system-groups.ts';
import { homeOf } from './userdb.ts';

export interface AccountDeps {
  readonly etcd: Pick<EtcdClient, 'range' | 'txn'>;
  /** See `Paths`. */
  readonly systemAccounts: readonly string[];
  /** Whether the home directories are those of all nodes. */
  readonly isShared: () => boolean;
  /** See `loginPageOf`. */
  readonly loginPage: () => string;
  /** shells(5) of this node. */
  readonly shells: () => Promise<readonly string[]>;
  readonly confirmations: Confirmations;
  /** What becomes of the jobs that wait in the queue. @returns how many @throws AgentError `slurm.`, `node.` */
  readonly changeJobsOf: (id: number, act: JobsAct) => Promise<number>;
  /** These two: see `ServiceHooks`. */
  readonly placeHomes?: () => Promise<void>;
  readonly awaitHome?: (account: string) => Promise<readonly string[]>;
}

export type JobsAct = 'hold-jobs' | 'release-jobs' | 'cancel-jobs';

type RequestTo<Act extends AccountRequest['act']> = Extract<AccountRequest, { act: Act }>;
type Deps = AccountDeps & { readonly store: AccountStore };

/**
 * Carries out what an operator wants of the accounts, and returns when the living nodes have it.
 *
 * @throws AgentError `account.`; EtcdError without a quorum
 */
export function createAccountEditor(given: AccountDeps) {
  const deps = { ...given, store: createAccountStore(given.etcd) };
  return async (request: AccountRequest): Promise<Done> => {
    const { done, note } = await change(deps, request);
    const added = request.act === 'add' ? request.name : undefined;
    const late = WAITS_ITSELF.includes(request.act) ? undefined : await lateNodes(deps, added);
    // Programs read a link from the output.
    const notes = [note, request.act === 'login-link' ? undefined : late].filter((it) => it !== undefined);
    return { done, ...(notes.length > 0 ? { note: notes.join('\n') } : {}) };
  };
}

/** Creates the accounts of a class list that are missing. Safe to repeat. @throws as {@link createAccountEditor} */
export async function importAccounts(given: AccountDeps, { accounts }: ImportRequest): Promise<ImportResult> {
  const deps = { ...given, store: createAccountStore(given.etcd) };
  const page = accounts.some(({ linkHours }) => linkHours !== undefined) ? deps.loginPage() : '';
  for (const group of new Set(accounts.flatMap(({ groups }) => groups)))
    await joinGroup(deps, { act: 'join-group', group, names: [] });
  const results: ImportResult['accounts'] = [];
  let added: string | undefined;
  for (const { linkHours: hours, ...account } of accounts) {
    const { name, groups } = account;
    if ((await deps.store.find(name).catch((error) => expected(error, 'account.unknown'))) === undefined) {
      await add(deps, { act: 'add', ...account });
      added = name;
    } else for (const group of groups) await joinGroup(deps, { act: 'join-group', group, names: [name] });
    const link = hours === undefined ? undefined : await loginLink(deps.store, { name, hours }, page);
    results.push({ name, id: (await deps.store.find(name)).id, ...(link && { link: link.done }) });
  }
  const note = await lateNodes(deps, added);
  return { accounts: results, ...(note === undefined ? {} : { note }) };
}

const WAITS_ITSELF: readonly AccountRequest['act'][] = ['enable', 'disable', 'remove'];

/** Waits for the living nodes, and for the home of the last account that was added. @returns a note if some lack the last change */
async function lateNodes(
  { store, confirmations, awaitHome }: Deps,
  added?: string,
): Promise<string | undefined> {
  const revision = await store.revision().catch((error) => expected(error, 'etcd.'));
  const unwritten = revision === undefined ? ['the nodes'] : await confirmations.written(revision);
  const late = unwritten.length > 0 || added === undefined ? unwritten : ((await awaitHome?.(added)) ?? []);
  return late.length > 0
    ? `Not confirmed by ${late.join(', ')}: the change follows there automatically.`
    : undefined;
}

async function change(deps: Deps, request: AccountRequest): Promise<Done> {
  const { store } = deps;
  switch (request.act) {
    case 'add':
      return add(deps, request);
    case 'add-keys':
      await store.edit(request.name, (record) => ({
        ...record,
        keys: distinct([...record.keys, ...request.keys]),
      }));
      return { done: `${request.name} can log in with the key${request.keys.length === 1 ? '' : 's'}` };
    case 'remove-key':
      return removeKey(store, request);
    case 'set-password':
      return setPassword(store, request);
    case 'set-shell':
      requireShell(request.shell, await deps.shells());
      await store.edit(request.name, (record) => ({ ...record, shell: request.shell }));
      return {
        done: `${request.name} has the shell ${request.shell}`,
        note: 'It counts from the next login.',
      };
    case 'login-link':
      return loginLink(store, request, deps.loginPage());
    case 'join-group':
      return joinGroup(deps, request);
    case 'leave-group':
      return leaveGroup(store, request);
    default:
      return close(deps, request);
  }
}

async function mayCreate(deps: Deps, name: string, chosen: ChosenIds): Promise<void> {
  const system = await systemNames(deps.systemAccounts);
  requireNewName(name, system);
  requireUsableIds(chosen, system);
  if (!name.includes('.') && chosen.uid === undefined && chosen.gid === undefined) return;
  const outdated = await deps.confirmations.outdated();
  if (outdated.length === 0) return;
  throw new AgentError({
    code: 'account.old-agent',
    exit: 'notDone',
    message: `cannot create ${name}: the agent on ${outdated.join(', ')} is too old for chosen ids and names with dots`,
    fix: 'update the agents: clusteros-build rollout agent',
  });
}

async function add(deps: Deps, { name, keys, password, groups, uid, gid }: RequestTo<'add'>): Promise<Done> {
  await mayCreate(deps, name, { uid, gid });
  if (!groups.includes(ADMINS.name)) requirePlainAccount(name);
  const ids = await Promise.all(groups.map((group) => groupId(deps.store, group)));
  // A removed account may have had this name and id. Each of its logouts was a revision, so its browsers stay out.
  const logouts = uid === undefined ? {} : { logouts: Number(await deps.store.revision()) };
  const account = { keys: distinct(keys), password, groups: [...new Set(ids)], ...logouts };
  await deps.placeHomes?.();
  const id = await deps.store.add(name, account, { uid, gid });
  const isBare = keys.length === 0 && password === undefined;
  const note = `It has no SSH key yet: node-agent user key add ${name} FILE`;
  return { done: `created the account ${name} with the id ${id}`, ...(isBare ? { note } : {}) };
}

async function setPassword(
  store: AccountStore,
  { name, password, replaces }: RequestTo<'set-password'>,
): Promise<Done> {
  await store.edit(name, (record) => {
    if (replaces !== undefined && replaces !== (record.password ?? null)) throw wrongPassword();
    return { ...loggedOut(record), password };
  });
  return { done: `${name} has ${password === undefined ? 'no' : 'a new'} password` };
}

/** Neither its link nor a browser that is logged in opens the notebooks any more. */
function loggedOut({ link: _, ...record }: AccountRecord): AccountRecord {
  return { ...record, logouts: (record.logouts ?? 0) + 1 };
}

/** Whatever SLURM says, the account is closed, and ends its jobs when they start. */
async function jobsNote({ changeJobsOf }: Deps, id: number, act: JobsAct): Promise<string | false> {
  try {
    const count = await changeJobsOf(id, act);
    return count > 0 && `${JOBS_DONE[act]}: ${count}.`;
  } catch (error) {
    if (!isExpected(error, 'slurm.', 'node.', 'program.')) throw error;
    return `${JOBS_LEFT[act]}, since SLURM did not answer.`;
  }
}

async function close(deps: Deps, { act, name }: RequestTo<'disable' | 'enable' | 'remove'>): Promise<Done> {
  const { store } = deps;
  const { id } = await store.find(name);
  if (act === 'enable') {
    await store.edit(name, ({ disabled: _, ...record }) => record);
    // First: a node ends the jobs of an account that it knows as disabled.
    const note = [await lateNodes(deps), await jobsNote(deps, id, 'release-jobs')].filter(Boolean).join('\n');
    return { done: `${name} can log in again`, ...(note === '' ? {} : { note }) };
  }
  await store.edit(name, (record) => ({ ...loggedOut(record), disabled: true }));
  // Before the running jobs end: the next ones would take their place. SLURM must still know the account.
  const jobs = await jobsNote(deps, id, act === 'remove' ? 'cancel-jobs' : 'hold-jobs');
  if (act === 'remove') await store.remove(name);
  const late = await deps.confirmations.loggedOut(id, await store.revision());
  const notes = [
    jobs,
    late.length > 0 && `Not confirmed by ${late.join(', ')}: sessions there end when the node is back.`,
    act === 'remove' &&
      `Its home directory ${homeOf(name, deps.isShared())} stays, and belongs to the id ${id}.`,
  ].filter((note) => note !== false);
  const done = act === 'remove' ? `removed the account ${name}` : `${name} is disabled`;
  return {
    done:
      late.length > 0 ? done : `${done}; every node has ended its sessions, then its jobs, then its notebook`,
    ...(notes.length > 0 ? { note: notes.join('\n') } : {}),
  };
}

function requireShell(shell: string, shells: readonly string[]): void {
  if (shells.includes(shell) && loginShell.safeParse(shell).success) return;
  throw new AgentError({
    code: 'account.shell',
    exit: 'usage',
    message: `${JSON.stringify(shell.slice(0, 80))} is not a login shell on this node`,
    fix: `use one from /etc/shells: ${shells.join(', ')}`,
  });
}

function wrongPassword(): AgentError {
  return new AgentError({
    code: 'account.wrong-password',
    exit: 'refused',
    message: 'the current password is wrong',
    fix: 'retry, or ask an administrator for a new password',
  });
}

async function groupId(store: AccountStore, name: string): Promise<number> {
  const id = await store.findGroup(name);
  if (id !== undefined) return id;
  throw new AgentError({
    code: 'account.no-group',
    exit: 'usage',
    message: `the cluster has no group ${JSON.stringify(name.slice(0, 80))}`,
    fix: 'create it: node-agent user group add GROUP',
  });
}

async function loginLink(
  store: AccountStore,
  { name, hours }: Omit<RequestTo<'login-link'>, 'act'>,
  page: string,
): Promise<Done> {
  const { secret, digest } = newLinkSecret();
  const until = Math.floor(clock.wallClock().getTime() / 1_000) + hours * 3_600;
  await store.edit(name, (record) => {
    if (record.disabled) throw disabledAccount(name);
    return { ...record, link: { digest, until } };
  });
  return { done: `${page}#${name}:${secret}` };
}

async function removeKey(store: AccountStore, { name, key }: RequestTo<'remove-key'>): Promise<Done> {
  const isMeant = (line: string) => {
    const { fingerprint, comment } = viewOfKey(line);
    return comment === key || (/^SHA256:./.test(key) && fingerprint.startsWith(key));
  };
  await store.edit(name, (record) => {
    const meant = record.keys.filter(isMeant);
    if (meant.length !== 1) throw noSuchKey(name, meant.length);
    return { ...record, keys: record.keys.filter((line) => !isMeant(line)) };
  });
  return { done: `removed the SSH key from ${name}`, note: 'Sessions that began with it continue.' };
}

async function joinGroup(deps: Deps, { group, names, gid }: RequestTo<'join-group'>): Promise<Done> {
  const { store } = deps;
  await Promise.all(names.map(store.find));
  const known = await store.findGroup(group);
  if (known === undefined) {
    await mayCreate(deps, group, { gid });
    requirePlainGroup(group);
  } else if (gid !== undefined && gid !== known) throw otherId(group, known);
  const id = known ?? (await store.addGroup(group, gid));
  for (const name of names)
    await store.edit(name, (record) => ({ ...record, groups: [...new Set([...record.groups, id])] }));
  if (names.length === 0 && known !== undefined) return { done: `the group ${group} exists already` };
  const created = known === undefined ? `created the group ${group} with the id ${id}` : undefined;
  const joined = names.length > 0 ? `added ${names.join(', ')} to ${group}` : undefined;
  return {
    done: [created, joined].filter(Boolean).join('; '),
    ...(joined === undefined ? {} : { note: 'It counts from their next login.' }),
  };
}

async function leaveGroup(store: AccountStore, { group, names }: RequestTo<'leave-group'>): Promise<Done> {
  const id = await groupId(store, group);
  const bound = (await store.withPrimaryGroup(id)).filter(
    (name) => names.length === 0 || names.includes(name),
  );
  if (bound.length > 0) throw primaryGroup(group, bound);
  if (names.length === 0) {
    if (SYSTEM_GROUPS.some((system) => system.id === id)) throw reserved(group);
    await store.removeGroup(group);
    return { done: `removed the group ${group}`, note: `Its files stay, and belong to the id ${id}.` };
  }
  await Promise.all(names.map(store.find));
  for (const name of names)
    await store.edit(name, (record) => ({ ...record, groups: record.groups.filter((it) => it !== id) }));
  return { done: `removed ${names.join(', ')} from ${group}`, note: 'Sessions that are open keep it.' };
}

const JOBS_DONE = {
  'hold-jobs': 'Waiting jobs that are held until the account is enabled',
  'release-jobs': 'Waiting jobs that are no longer held',
  'cancel-jobs': 'Waiting jobs that were cancelled',
} as const satisfies Record<JobsAct, string>;

const JOBS_LEFT = {
  'hold-jobs': 'Waiting jobs are not held, and end when they start',
  'release-jobs': 'Waiting jobs may still be held',
  'cancel-jobs': 'Waiting jobs are not cancelled, and end when they start',
} as const satisfies Record<JobsAct, string>;

/** The last line of a key counts: it may have other options. */
function distinct(lines: readonly string[]): string[] {
  return [...new Map(lines.map((line) => [viewOfKey(line).fingerprint, line])).values()];
}

function primaryGroup(group: string, names: readonly string[]): AgentError {
  return new AgentError({
    code: 'account.primary-group',
    exit: 'usage',
    message: `${group} is the primary group of ${firstFew(names)}`,
    fix: 'remove these accounts first; to keep their files, add them again with the same --uid and another --gid',
  });
}

function otherId(group: string, id: number): AgentError {
  return new AgentError({
    code: 'account.id',
    exit: 'usage',
    message: `the group ${group} exists with the id ${id}`,
    fix: 'omit --gid, or use another name',
  });
}

function noSuchKey(name: string, count: number): AgentError {
  return new AgentError({
    code: 'account.no-key',
    exit: 'usage',
    message: count === 0 ? `${name} has no such SSH key` : `${name} has ${count} such SSH keys`,
    fix: `name one by its fingerprint or comment: node-agent user show ${name}`,
  });
}

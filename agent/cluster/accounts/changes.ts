import { AgentError, isExpected } from '../../base/errors.ts';
import { clock } from '../../base/host.ts';
import type { Done } from '../engine/done.ts';
import type { EtcdClient } from '../etcd/types.ts';
import { viewOfKey } from './keys.ts';
import { newLinkSecret } from './login-link.ts';
import { disabledAccount, requireNewName, reserved, systemNames } from './names.ts';
import type { AccountRequest } from './requests.ts';
import { requirePlainAccount, requirePlainGroup } from './rights.ts';
import { createAccountStore } from './store.ts';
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
  /** See `createLogout`. */
  readonly logout: (id: number) => Promise<readonly string[]>;
  /** What becomes of the jobs that wait in the queue. @returns how many @throws AgentError `slurm.`, `node.` */
  readonly changeJobsOf: (id: number, act: JobsAct) => Promise<number>;
}

export type JobsAct = 'hold-jobs' | 'release-jobs' | 'cancel-jobs';

type AccountStore = ReturnType<typeof createAccountStore>;
type RequestTo<Act extends AccountRequest['act']> = Extract<AccountRequest, { act: Act }>;

/** Carries out what an operator wants of the accounts. @throws AgentError `account.`; EtcdError without a quorum */
export function createAccountEditor(deps: AccountDeps) {
  const { etcd, systemAccounts, isShared, logout, changeJobsOf } = deps;
  const store = createAccountStore(etcd);
  const mayCreate = async (name: string) => requireNewName(name, await systemNames(systemAccounts));

  const add = async ({ name, keys, password, groups }: RequestTo<'add'>): Promise<Done> => {
    await mayCreate(name);
    if (!groups.includes(ADMINS.name)) requirePlainAccount(name);
    const ids = await Promise.all(groups.map((group) => groupId(store, group)));
    const id = await store.add(name, { keys: distinct(keys), password, groups: [...new Set(ids)] });
    const isBare = keys.length === 0 && password === undefined;
    const note = `It has no SSH key yet: node-agent user key add ${name} FILE`;
    return { done: `created the account ${name} with the id ${id}`, ...(isBare ? { note } : {}) };
  };

  /** Whatever SLURM says, the account is closed, and ends its jobs when they start. */
  const jobsNote = async (id: number, act: JobsAct): Promise<string | false> => {
    try {
      const count = await changeJobsOf(id, act);
      return count > 0 && `${JOBS_DONE[act]}: ${count}.`;
    } catch (error) {
      if (!isExpected(error, 'slurm.', 'node.', 'program.')) throw error;
      return `${JOBS_LEFT[act]}, since SLURM did not answer.`;
    }
  };

  const close = async (request: RequestTo<'disable' | 'enable' | 'remove'>): Promise<Done> => {
    const { act, name } = request;
    const { id } = await store.find(name);
    if (act === 'enable') {
      await store.edit(name, ({ disabled: _, ...record }) => record);
      const jobs = await jobsNote(id, 'release-jobs');
      return { done: `${name} can log in again`, ...(jobs ? { note: jobs } : {}) };
    }
    await store.edit(name, ({ link: _, ...record }) => ({ ...record, disabled: true }));
    // Before the running jobs end: the next ones would take their place. SLURM must still know the account.
    const jobs = await jobsNote(id, act === 'remove' ? 'cancel-jobs' : 'hold-jobs');
    if (act === 'remove') await store.remove(name);
    const late = await logout(id);
    const notes = [
      jobs,
      late.length > 0 && `Not confirmed by ${late.join(', ')}: sessions there end when the node is back.`,
      act === 'remove' &&
        `Its home directory ${homeOf(name, isShared())} stays, and belongs to the id ${id}.`,
    ].filter((note) => note !== false);
    const done = act === 'remove' ? `removed the account ${name}` : `${name} is disabled`;
    return {
      done:
        late.length > 0
          ? done
          : `${done}; every node has ended its sessions, then its jobs, then its notebook`,
      ...(notes.length > 0 ? { note: notes.join('\n') } : {}),
    };
  };

  return async (request: AccountRequest): Promise<Done> => {
    switch (request.act) {
      case 'add':
        return add(request);
      case 'add-keys':
        await store.edit(request.name, (record) => ({
          ...record,
          keys: distinct([...record.keys, ...request.keys]),
        }));
        return { done: `${request.name} can log in with the key${request.keys.length === 1 ? '' : 's'}` };
      case 'remove-key':
        return removeKey(store, request);
      case 'set-password':
        await store.edit(request.name, ({ link: _, ...record }) => ({
          ...record,
          password: request.password,
        }));
        return { done: `${request.name} has ${request.password === undefined ? 'no' : 'a new'} password` };
      case 'login-link':
        return loginLink(store, request, deps.loginPage());
      case 'join-group':
        return joinGroup(store, request, mayCreate);
      case 'leave-group':
        return leaveGroup(store, request);
      default:
        return close(request);
    }
  };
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
  { name, hours }: RequestTo<'login-link'>,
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
    return comment === key || (key.startsWith('SHA256:') && fingerprint.startsWith(key));
  };
  await store.edit(name, (record) => {
    const meant = record.keys.filter(isMeant);
    if (meant.length !== 1) throw noSuchKey(name, meant.length);
    return { ...record, keys: record.keys.filter((line) => !isMeant(line)) };
  });
  return { done: `removed the SSH key from ${name}`, note: 'Sessions that began with it continue.' };
}

async function joinGroup(
  store: AccountStore,
  { group, names }: RequestTo<'join-group'>,
  mayCreate: (name: string) => Promise<void>,
): Promise<Done> {
  await Promise.all(names.map(store.find));
  const known = await store.findGroup(group);
  if (known === undefined) {
    await mayCreate(group);
    requirePlainGroup(group);
  }
  const id = known ?? (await store.addGroup(group));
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

function noSuchKey(name: string, count: number): AgentError {
  return new AgentError({
    code: 'account.no-key',
    exit: 'usage',
    message: count === 0 ? `${name} has no such SSH key` : `${name} has ${count} such SSH keys`,
    fix: `name one by its fingerprint or comment: node-agent user show ${name}`,
  });
}

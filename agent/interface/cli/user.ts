import { readKeyFile } from '../../../settings/ssh-keys.ts';
import { AgentError } from '../../base/errors.ts';
import { files, terminal, unixSocket } from '../../base/host.ts';
import { USERS_GROUP_ID } from '../../base/records/records.ts';
import { confirm } from '../../base/terminal/confirm.ts';
import { table } from '../../base/terminal/table.ts';
import { unknownAccount } from '../../cluster/accounts/names.ts';
import { notOwnAccount, OWN_ACCOUNT_PATH, type OwnRequest } from '../../cluster/accounts/own-account.ts';
import { hashPassword } from '../../cluster/accounts/password.ts';
import { type AccountRequest, MOST_LINK_HOURS } from '../../cluster/accounts/requests.ts';
import type { AccountView } from '../../cluster/accounts/view.ts';
import { ask, ORDER_MS, order } from '../api/client.ts';
import { changeAccount, listAccounts } from '../operations/accounts.ts';
import { type Context, call, type Options, printResult, rows, tell, type YesOptions } from './context.ts';

interface AddOptions extends Options {
  readonly sshKey?: string;
  readonly admin?: boolean;
  readonly group?: string;
  readonly password?: boolean;
  readonly uid?: string;
  readonly gid?: string;
}

type Names = readonly string[];

export async function userAdd(context: Context, options: AddOptions, [name = '']: Names): Promise<void> {
  const { sshKey, admin, group = '', password, uid, gid } = options;
  await change(context, options, {
    act: 'add',
    name,
    keys: sshKey === undefined ? [] : await keysIn(sshKey),
    groups: [...group.split(',').filter(Boolean), ...(admin ? ['sudo'] : [])],
    ...(uid === undefined ? {} : { uid: idIn('--uid', uid) }),
    ...(gid === undefined ? {} : { gid: await primaryGroup(context, gid) }),
    ...(password ? { password: await hashPassword((await askPasswords(false)).password) } : {}),
  });
}

function idIn(option: string, text: string): number {
  if (/^\d{1,15}$/.test(text)) return Number(text);
  throw new AgentError({
    code: 'account.id',
    exit: 'usage',
    message: `invalid value for ${option}: ${JSON.stringify(text.slice(0, 80))}`,
    fix: option === '--uid' ? 'pass a number' : 'pass a number; user add also takes the name of a group',
  });
}

async function primaryGroup(context: Context, text: string): Promise<number> {
  if (text === 'users') return USERS_GROUP_ID;
  const named = /^\d/.test(text) ? [] : (await call(context, listAccounts)).groups;
  return named.find(({ name }) => name === text)?.id ?? idIn('--gid', text);
}

export async function userList(context: Context, options: Options): Promise<void> {
  const { users } = await call(context, listAccounts);
  printResult(context, options, { users }, () =>
    users.length === 0
      ? 'no accounts; create one: node-agent user add NAME --ssh-key FILE'
      : table(
          ['NAME', 'ID', 'LOGIN', 'GROUPS'],
          users.map((user) => [
            user.name,
            String(user.id),
            loginOf(user),
            user.groups.join(',') || undefined,
          ]),
        ).join('\n'),
  );
}

function loginOf({ disabled, keys, password }: AccountView): string {
  if (disabled) return 'disabled';
  const ways = [
    keys.length > 0 && `${keys.length} SSH ${keys.length === 1 ? 'key' : 'keys'}`,
    password && 'password',
  ];
  return ways.filter(Boolean).join(', ') || 'none yet';
}

export async function userShow(context: Context, options: Options, [name = '']: Names): Promise<void> {
  const user =
    (await ownAccount(context, name)) ??
    (await call(context, listAccounts)).users.find((account) => account.name === name);
  if (user === undefined) throw unknownAccount(name);
  printResult(context, options, user, () => {
    const keys = user.keys.map(
      ({ fingerprint, comment = '' }) => ['SSH key', `${fingerprint} ${comment}`] as const,
    );
    return `${user.name}\n${rows([
      ['id', String(user.id)],
      ['gid', user.gid === user.id ? undefined : String(user.gid)],
      ['login', loginOf(user)],
      ['groups', user.groups.join(', ') || undefined],
      ['home', user.home],
      ['shell', user.shell],
      ...keys,
    ])}`;
  });
}

export async function userKeyAdd(
  context: Context,
  options: Options,
  [name = '', file = '']: Names,
): Promise<void> {
  await changeOwnToo(context, options, { act: 'add-keys', name, keys: await keysIn(file) });
}

export async function userKeyRemove(
  context: Context,
  options: Options,
  [name = '', key = '']: Names,
): Promise<void> {
  await changeOwnToo(context, options, { act: 'remove-key', name, key });
}

export async function userPasswd(
  context: Context,
  options: Options & { readonly remove?: boolean },
  [name = '']: Names,
): Promise<void> {
  const act = 'set-password';
  if (options.remove) return change(context, options, { act, name });
  const own = await ownAccount(context, name);
  const typed = await askPasswords(own?.password === true);
  if (own !== undefined) return changeOwn(context, options, { act, name, ...typed });
  await change(context, options, { act, name, password: await hashPassword(typed.password) });
}

export async function userShell(
  context: Context,
  options: Options,
  [name = '', shell = '']: Names,
): Promise<void> {
  await changeOwnToo(context, options, { act: 'set-shell', name, shell });
}

export async function userLoginLink(
  context: Context,
  options: Options & { readonly hours?: string },
  [name = '']: Names,
): Promise<void> {
  await change(context, options, { act: 'login-link', name, hours: linkHours(options.hours ?? '24') });
}

/** @throws AgentError `account.link-hours` */
export function linkHours(hours: string): number {
  if (!/^[1-9]\d*$/.test(hours) || Number(hours) > MOST_LINK_HOURS) {
    throw new AgentError({
      code: 'account.link-hours',
      exit: 'usage',
      message: `invalid value for --hours: ${JSON.stringify(hours)}`,
      fix: `pass a number from 1 to ${MOST_LINK_HOURS}`,
    });
  }
  return Number(hours);
}

export async function userDisable(context: Context, options: Options, [name = '']: Names): Promise<void> {
  await change(context, options, { act: 'disable', name });
}

export async function userEnable(context: Context, options: Options, [name = '']: Names): Promise<void> {
  await change(context, options, { act: 'enable', name });
}

export async function userRemove(context: Context, options: YesOptions, [name = '']: Names): Promise<void> {
  await confirm(context, options.yes, {
    about: `The account ${name} will be removed, and its sessions on all nodes end.\nIts home directory stays. A new account with the same name gets a new UID and cannot read it.`,
    command: `node-agent user remove ${name}`,
  });
  await change(context, options, { act: 'remove', name });
}

export async function userGroupAdd(
  context: Context,
  options: Options & { readonly gid?: string },
  [group = '', ...names]: Names,
): Promise<void> {
  const gid = options.gid === undefined ? {} : { gid: idIn('--gid', options.gid) };
  await change(context, options, { act: 'join-group', group, names, ...gid });
}

export async function userGroupRemove(
  context: Context,
  options: Options,
  [group = '', ...names]: Names,
): Promise<void> {
  await change(context, options, { act: 'leave-group', group, names });
}

export async function userGroupList(context: Context, options: Options): Promise<void> {
  const { groups } = await call(context, listAccounts);
  printResult(context, options, { groups }, () =>
    table(
      ['GROUP', 'ID', 'MEMBERS'],
      groups.map(({ name, id, members }) => [name, String(id), members.join(',') || undefined]),
    ).join('\n'),
  );
}

async function change(context: Context, options: Options, request: AccountRequest): Promise<void> {
  tell(context, options, await call(context, changeAccount, request));
}

/** For an ordinary user, their account. Undefined for who may ask the agent itself. @throws AgentError `agent.forbidden` */
async function ownAccount({ paths }: Context, name: string): Promise<AccountView | undefined> {
  if (await unixSocket.mayConnect(paths.socket)) return undefined;
  if ((await files.look(paths.accountSocket)) === undefined) return undefined;
  const own = await ask<AccountView>(paths.accountSocket, OWN_ACCOUNT_PATH, ORDER_MS);
  if (own.name !== name) throw notOwnAccount(name);
  return own;
}

async function changeOwn(context: Context, options: Options, request: OwnRequest): Promise<void> {
  tell(context, options, await order(context.paths.accountSocket, OWN_ACCOUNT_PATH, request));
}

async function changeOwnToo(
  context: Context,
  options: Options,
  request: OwnRequest & AccountRequest,
): Promise<void> {
  const own = await ownAccount(context, request.name);
  await (own === undefined ? change : changeOwn)(context, options, request);
}

/** Standard input has the current password, if it is needed, and then the new one. */
async function askPasswords(withCurrent: boolean): Promise<{ current: string; password: string }> {
  const questions = ['New password: ', ...(terminal.isInteractive() ? ['Repeat it: '] : [])];
  const [current = '', password = '', repeated = password] = withCurrent
    ? await terminal.askSecrets(['Current password: ', ...questions])
    : ['', ...(await terminal.askSecrets(questions))];
  if (repeated === password) return { current, password };
  throw new AgentError({ code: 'account.password', exit: 'notDone', message: 'the passwords do not match' });
}

const LARGEST_KEY_FILE = 64 * 1024;

/** @throws AgentError `account.key-file` with every mistake */
async function keysIn(file: string): Promise<string[]> {
  const found = await files.readLinked(file, LARGEST_KEY_FILE);
  const { keys, mistakes } = found === undefined ? { keys: [], mistakes: [] } : readKeyFile(found.bytes);
  if (keys.length > 0 && mistakes.length === 0) return [...keys];
  throw new AgentError({
    code: 'account.key-file',
    exit: 'usage',
    message: found === undefined ? `SSH key file ${file} not found` : `${file} has no valid public SSH key`,
    evidence: mistakes.map(({ line, text }) => `${file}:${line}: ${text}`).join('\n') || undefined,
    fix: 'pass a .pub file, such as ~/.ssh/id_ed25519.pub; to create one: ssh-keygen -t ed25519',
  });
}

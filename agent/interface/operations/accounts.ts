import * as path from 'node:path';
import * as z from 'zod';
import { accountName } from '../../base/records/records.ts';
import { type AccountDeps, createAccountEditor, importAccounts } from '../../cluster/accounts/changes.ts';
import { hasSharedHomes } from '../../cluster/accounts/homes.ts';
import { loginPageOf } from '../../cluster/accounts/login-link.ts';
import { disabledAccount, shellsIn } from '../../cluster/accounts/names.ts';
import { tooManyChanges } from '../../cluster/accounts/own-account.ts';
import { saltOf } from '../../cluster/accounts/password.ts';
import { accountRequest, importRequest, importResult } from '../../cluster/accounts/requests.ts';
import { createAccountStore } from '../../cluster/accounts/store.ts';
import { accountsView, viewOf } from '../../cluster/accounts/view.ts';
import { doneSchema } from '../../cluster/engine/done.ts';
import { defineOperation, LONG_MS } from '../../runtime/contract/operation.ts';
import type { CoreContext } from './context.ts';

export const listAccounts = defineOperation({
  method: 'GET',
  path: '/v1/accounts',
  summary: 'list accounts and groups, without secrets',
  response: accountsView.extend({ loginPage: z.string().optional() }),
  needs: ['registry'],
  async handle({ get }: CoreContext) {
    const settings = get('facts')?.settings.settings;
    return {
      ...viewOf(get('registry')?.accounts ?? { users: [], groups: [] }, hasSharedHomes({ get })),
      ...(settings?.expose.jupyter === undefined ? {} : { loginPage: loginPageOf(settings) }),
    };
  },
});

export const changeAccount = defineOperation({
  method: 'POST',
  path: '/v1/accounts',
  summary: 'create, change or remove an account or a group',
  request: accountRequest,
  response: doneSchema,
  needs: ['quorum'],
  handle: (context: CoreContext, request) => createAccountEditor(depsOf(context))(request),
});

export const importClass = defineOperation({
  method: 'POST',
  path: '/v1/accounts/import',
  summary: 'create the missing accounts and groups of a list, and login links',
  request: importRequest,
  response: importResult,
  needs: ['quorum'],
  timeoutMs: LONG_MS,
  handle: (context: CoreContext, request) => importAccounts(depsOf(context), request),
});

export const beginOwnChange = defineOperation({
  method: 'POST',
  path: '/v1/accounts/attempt',
  summary: "count a change that an account's owner requests, and return the salt of its password",
  request: z.strictObject({ name: accountName }),
  response: z.object({ salt: z.string().optional() }),
  needs: ['quorum'],
  async handle({ etcd, mayChangeOwn }: CoreContext, { name }) {
    const { password, disabled } = await createAccountStore(etcd).find(name);
    if (disabled) throw disabledAccount(name);
    if (!mayChangeOwn(name)) throw tooManyChanges(name);
    return password === undefined ? {} : { salt: saltOf(password) };
  },
});

export const ACCOUNT_OPERATIONS = [listAccounts, changeAccount, importClass, beginOwnChange];

function depsOf({
  etcd,
  paths,
  get,
  confirmations,
  changeJobsOf,
  placeHomes,
  awaitHome,
}: CoreContext): AccountDeps {
  return {
    ...{ etcd, confirmations, changeJobsOf, placeHomes, awaitHome, systemAccounts: paths.systemAccounts },
    shells: () => shellsIn(path.dirname(paths.nameServices)),
    isShared: () => hasSharedHomes({ get }),
    loginPage: () => loginPageOf(get('facts')?.settings.settings),
  };
}

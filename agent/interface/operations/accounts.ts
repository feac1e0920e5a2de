import { createAccountEditor } from '../../cluster/accounts/changes.ts';
import { hasSharedHomes } from '../../cluster/accounts/homes.ts';
import { loginPageOf } from '../../cluster/accounts/login-link.ts';
import { accountRequest } from '../../cluster/accounts/requests.ts';
import { accountsView, viewOf } from '../../cluster/accounts/view.ts';
import { doneSchema } from '../../cluster/engine/done.ts';
import { defineOperation } from '../../runtime/contract/operation.ts';
import type { CoreContext } from './context.ts';

export const listAccounts = defineOperation({
  method: 'GET',
  path: '/v1/accounts',
  summary: 'list accounts and groups, without secrets',
  response: accountsView,
  needs: ['registry'],
  handle: async ({ get }: CoreContext) =>
    viewOf(
      get('registry')?.accounts ?? { users: [], groups: [] },
      hasSharedHomes(get('facts')?.settings.settings),
    ),
});

export const changeAccount = defineOperation({
  method: 'POST',
  path: '/v1/accounts',
  summary: 'create, change or remove an account or a group',
  request: accountRequest,
  response: doneSchema,
  needs: ['quorum'],
  handle: ({ etcd, paths, get, logout, changeJobsOf }: CoreContext, request) =>
    createAccountEditor({
      ...{ etcd, logout, changeJobsOf, systemAccounts: paths.systemAccounts },
      isShared: () => hasSharedHomes(get('facts')?.settings.settings),
      loginPage: () => loginPageOf(get('facts')?.settings.settings),
    })(request),
});

export const ACCOUNT_OPERATIONS = [listAccounts, changeAccount];

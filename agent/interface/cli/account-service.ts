/**
 * Lets people change their own account. systemd starts it without root for each connection; it checks who asks and
 * what, and passes only that on to the agent. So root reads no password, and nothing that was not checked.
 */
import { SERVICE_USERS } from '../../../settings/service-users.ts';
import { AgentError } from '../../base/errors.ts';
import { peerUser, unixSocket } from '../../base/host.ts';
import {
  accountOfUser,
  notOwnAccount,
  OWN_ACCOUNT_PATH,
  type OwnRequest,
  ownRequest,
} from '../../cluster/accounts/own-account.ts';
import { hashPassword, hashWith } from '../../cluster/accounts/password.ts';
import type { Done } from '../../cluster/engine/done.ts';
import { failure } from '../api/api.ts';
import { readBody, refusal } from '../api/routes.ts';
import { beginOwnChange, changeAccount, listAccounts } from '../operations/accounts.ts';
import { type Context, call } from './context.ts';

type Agent = Pick<Context, 'paths'>;

const CONNECTION = 0;
/** It passes on the form of somebody who is logged in there. */
const HUB = SERVICE_USERS['clusteros-jupyterhub'].id;

export async function serveOwnAccount(context: Context): Promise<void> {
  const uid = await peerUser(CONNECTION);
  if (uid === undefined) {
    throw new AgentError({
      code: 'usage',
      exit: 'usage',
      message: 'standard input is not a connection',
      fix: 'let systemd start this command: systemctl start clusteros-account.socket',
    });
  }
  await unixSocket.serveAccepted(CONNECTION, createAccountService(context, uid));
}

/** @param uid of who asks */
export function createAccountService(agent: Agent, uid: number): unixSocket.Handler {
  const own = async () => accountOfUser(uid, (await call(agent, listAccounts)).users);
  return async ({ method, path, body }) => {
    try {
      if (path !== OWN_ACCOUNT_PATH) return refusal(404, 'api.unknown-path', `expected ${OWN_ACCOUNT_PATH}`);
      if (method === 'GET') return { status: 200, body: await own() };
      const read = readBody(body, ownRequest);
      if ('problem' in read) return refusal(400, 'api.bad-body', read.problem);
      const { request } = read;
      const isForHub = uid === HUB && request.act === 'set-password';
      if (!isForHub && (await own()).name !== request.name) throw notOwnAccount(request.name);
      return { status: 200, body: await change(agent, request) };
    } catch (error) {
      return failure(error);
    }
  };
}

async function change(agent: Agent, request: OwnRequest): Promise<Done> {
  const { salt } = await call(agent, beginOwnChange, { name: request.name });
  if (request.act !== 'set-password') return call(agent, changeAccount, request);
  const { act, name, current, password } = request;
  const replaces = salt === undefined ? null : await hashWith(salt, current);
  return call(agent, changeAccount, { act, name, password: await hashPassword(password), replaces });
}

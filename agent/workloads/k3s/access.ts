import * as z from 'zod';
import { AgentError } from '../../base/errors.ts';
import { clock, files } from '../../base/host.ts';
import { accountName } from '../../base/records/records.ts';
import { disabledAccount, unknownAccount } from '../../cluster/accounts/names.ts';
import type { NodeContext } from '../../runtime/contract/workload.ts';
import { askServers } from './ask-servers.ts';
import { apiUrl, NAME, type Places } from './config.ts';
import { ADMIN_GRANT, userGrant } from './grants.ts';

/** Kind of the question by which a node that is no server gets access to the API. */
export const ACCESS = 'kubernetes-access';

/** The same for JupyterHub, with fewer rights. */
export const HUB_ACCESS = 'kubernetes-hub';

/** Kind of the question for the access of a person, and its body. */
export const USER_ACCESS = 'kubernetes-user';
export const personSchema = z.object({ name: accountName, id: z.int().positive() });

/** For a while: the certificates that last are on servers only. */
const accessSchema = z.object({
  /** PEM */
  ca: z.string().startsWith('-----BEGIN CERTIFICATE-----'),
  token: z.string().regex(/^[\w.-]+$/),
});

type Access = z.infer<typeof accessSchema>;

const LIMIT = 64 * 1024;

/** Keeps the file by which root and its group use `kubectl` on a node that is no server; servers have one of their own. */
export function createAccess(nowMs = clock.monotonicMs, kind = ACCESS) {
  let renewMs = Number.NEGATIVE_INFINITY;
  return async (
    context: Pick<NodeContext, 'ask' | 'view' | 'settings'>,
    { kubeconfig }: Pick<Places, 'kubeconfig'>,
  ): Promise<void> => {
    if (context.view.get('consensus')?.isRelayed) return files.remove(kubeconfig);
    // It goes with the pods when this node has to stop them.
    if (nowMs() < renewMs && (await files.look(kubeconfig)) !== undefined) return;
    const access = await askServers(context, kind, accessSchema);
    if (access === undefined) return;
    await files.writeVolatile(kubeconfig, kubeconfigText(apiUrl(context.settings), access), 0o640);
    renewMs = nowMs() + (ADMIN_GRANT.seconds * 1_000) / 2;
  };
}

/**
 * A kubeconfig for an account of the cluster: see `userGrant`. Its server is to be set by {@link forHost}.
 *
 * @throws AgentError `account.unknown`, `account.disabled`, `k3s.no-access`
 */
export async function userAccess(context: Pick<NodeContext, 'ask' | 'view'>, name: string): Promise<string> {
  const user = context.view.get('registry')?.accounts?.users.find((it) => it.name === name);
  if (user === undefined) throw unknownAccount(name);
  if (user.disabled) throw disabledAccount(name);
  const access = await askServers(context, USER_ACCESS, accessSchema, { name, id: user.id });
  if (access === undefined) throw noAccess();
  return kubeconfigText(NAME, access, userGrant(user).namespace);
}

/** In the form in which k3s writes it on a server. Pure. */
export function kubeconfigText(server: string, { ca, token }: Access, namespace = 'default'): string {
  return `apiVersion: v1
kind: Config
clusters:
- cluster:
    certificate-authority-data: ${Buffer.from(ca).toString('base64')}
    server: ${server}
  name: default
contexts:
- context:
    cluster: default
    namespace: ${namespace}
    user: default
  name: default
current-context: default
users:
- name: default
  user:
    token: ${token}
`;
}

/**
 * The kubeconfig of this node, for another machine.
 *
 * @param host where that machine reaches the API: `127.0.0.1:6443` at the end of a tunnel
 * @returns its text, and whether it ends within the hour
 * @throws AgentError `k3s.no-access`; `file.unreadable` for those who may not read it
 */
export async function portableAccess({ kubeconfig }: Places, host: string) {
  const found = await files.readLimited(kubeconfig, LIMIT);
  if (found === undefined) throw noAccess();
  const text = found.bytes.toString('utf8');
  return { text: forHost(text, host), isShort: /^ +token: /m.test(text) };
}

/** The certificate of the API is for the name in the mesh, wherever the connection begins. Pure. */
export function forHost(text: string, host: string): string {
  return text.replace(/^( +)server: .*$/m, `$1server: https://${host}\n$1tls-server-name: ${NAME}`);
}

function noAccess(): AgentError {
  return new AgentError({
    code: 'k3s.no-access',
    exit: 'notRunning',
    message: 'this node cannot access Kubernetes',
    fix: 'in a closed cluster, run this on a core node; else see what k3s waits for: node-agent status',
  });
}

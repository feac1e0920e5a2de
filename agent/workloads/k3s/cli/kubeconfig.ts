import { AgentError } from '../../../base/errors.ts';
import { type Context, call, type Options, printResult } from '../../../interface/cli/context.ts';
import { warnOfGit } from '../../../interface/cli/out-of-git.ts';
import { forHost, portableAccess } from '../access.ts';
import { USER_DAYS } from '../grants.ts';
import { placesIn } from '../membership.ts';
import { userKubeconfig } from '../operations.ts';

interface KubeconfigOptions extends Options {
  readonly server: string;
  readonly user?: string;
}

const HOST = /^(?:[A-Za-z0-9][A-Za-z0-9.-]*|\[[0-9A-Fa-f:.]+\])(:\d{1,5})?$/;

/** Only `--user` needs the agent. @throws AgentError `usage`, `k3s.no-access`, `file.unreadable` */
export async function k3sKubeconfig(context: Context, options: KubeconfigOptions): Promise<void> {
  const [host, port] = HOST.exec(options.server) ?? [];
  if (host === undefined) {
    throw new AgentError({
      code: 'usage',
      exit: 'usage',
      message: `invalid value for --server: ${JSON.stringify(options.server.slice(0, 80))}`,
      fix: 'pass HOST or HOST:PORT, such as --server 127.0.0.1:6443',
    });
  }
  const address = port === undefined ? `${host}:6443` : host;
  const { user } = options;
  const kubeconfig =
    user === undefined ? await ofAdmin(context, address) : await ofUser(context, address, user);
  printResult(context, options, { kubeconfig }, (it) => it.kubeconfig);
  await warnOfGit(context);
}

async function ofAdmin(context: Context, address: string): Promise<string> {
  const { text, isShort } = await portableAccess(placesIn(context.paths), address);
  if (isShort) {
    context.print(
      'stderr',
      'this kubeconfig is valid for at most an hour; run this on a Kubernetes server to get one for a year\n',
    );
  }
  return text;
}

async function ofUser(context: Context, address: string, user: string): Promise<string> {
  const { kubeconfig } = await call(context, userKubeconfig, { user });
  context.print(
    'stderr',
    `this kubeconfig is valid for ${USER_DAYS} days, or until the account is disabled\n`,
  );
  return forHost(kubeconfig, address);
}

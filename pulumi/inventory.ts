import * as pulumi from '@pulumi/pulumi';
import { COMMAND, files, thisMachine, tryRun } from '../build/host.ts';
import { loadInventory } from '../build/rollout/inventory.ts';
import type { Machine } from '../build/rollout/machine.ts';
import { hostKeyAlias } from '../build/rollout/ssh-config.ts';
import type { Connection } from './on-node.ts';

const SSH_PORT = 22;

/**
 * The machines of an inventory by their names, as `clusteros-build rollout` reaches them. It has stored their host keys
 * next to the inventory.
 *
 * @throws OperatorError `inventory.*`; RunError for a machine without a stored host key
 */
export async function machinesIn(
  file: string,
): Promise<Readonly<Record<string, { readonly connection: Connection }>>> {
  const { machines, knownHosts } = await loadInventory(file);
  const connect = async ({ host, port, user, key }: Way, keyName = nameOf(host, port)) => ({
    host,
    port,
    user: user ?? thisMachine.userInfo().username,
    hostKey: await storedKey(keyName, knownHosts, file),
    // Without one the provider asks the ssh-agent.
    ...(key === undefined || (await hasPassphrase(key))
      ? {}
      : { privateKey: pulumi.secret(await files.readText(key)) }),
  });
  const all = machines.map(async (machine) => {
    const { name, jump, key } = machine;
    const proxy = jump === undefined ? {} : { proxy: await connect({ ...wayIn(jump), key }) };
    return [name, { connection: { ...(await connect(machine, hostKeyAlias(machine))), ...proxy } }] as const;
  });
  return Object.fromEntries(await Promise.all(all));
}

type Way = Pick<Machine, 'host' | 'port' | 'user' | 'key'>;

/** Of `user@host:port`. */
function wayIn(jump: string): Way {
  const { hostname, port, username } = new URL(`ssh://${jump}`);
  return {
    host: hostname.replace(/^\[|\]$/g, ''),
    port: Number(port || SSH_PORT),
    user: username || undefined,
  };
}

async function hasPassphrase(key: string): Promise<boolean> {
  const { exitCode } = await tryRun(['ssh-keygen', '-y', '-P', '', '-f', key]);
  return exitCode !== 0;
}

/** As sshd(8) writes it in known_hosts. */
function nameOf(host: string, port: number): string {
  return port === SSH_PORT ? host : `[${host}]:${port}`;
}

async function storedKey(name: string, knownHosts: string, file: string): Promise<string> {
  const { stdout } = await tryRun(['ssh-keygen', '-F', name, '-f', knownHosts]);
  const line = stdout.split('\n').find((each) => each !== '' && !each.startsWith('#'));
  if (line !== undefined) return line.split(' ').slice(1, 3).join(' ');
  throw new pulumi.RunError(
    `${knownHosts} has no host key for ${name}; to store it, run: ${COMMAND} rollout check --inventory ${file}`,
  );
}

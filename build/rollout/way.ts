import type { Machine } from './machine.ts';
import { jumpHostOf } from './ssh-config.ts';

type Way = Pick<Machine, 'host' | 'port' | 'isPortOpen' | 'user' | 'key' | 'jump'>;

const SSH_PORT = 22;

/** How a host is reached, by what the inventory says of it. Pure. */
export function wayTo(
  host: string,
  {
    port = SSH_PORT,
    user,
    key,
    jump,
  }: Pick<Way, 'user' | 'key' | 'jump'> & { readonly port?: number | undefined },
): Way {
  // The jump host may be one of the machines: nothing is in front of it.
  const isFirst = jump !== undefined && jumpHostOf(jump) === host;
  return { host, port, user, key, jump: isFirst ? undefined : jump };
}

import type { Labels } from '../../agent/config/labels.ts';
import type { InstallSettings } from '../../agent/installer/settings.ts';
import { jumpHostOf } from './ssh-config.ts';

/** A host that answers on SSH, with all that the document says of it. */
export interface Machine {
  readonly name: string;
  readonly host: string;
  readonly port: number;
  /** The inventory leaves the port to the operator's ssh_config, as Ansible does; `port` is only its default. */
  readonly isPortOpen?: true;
  readonly group?: string | undefined;
  /** In an Ansible inventory: all that it is in, with their parents. */
  readonly groups?: readonly string[];
  readonly user?: string | undefined;
  readonly key?: string | undefined;
  readonly jump?: string | undefined;
  readonly labels: Labels;
  readonly disk?: InstallSettings['disk'] | undefined;
  readonly wipe?: InstallSettings['wipe'];
}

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

import type { Labels } from '../../agent/base/config/labels.ts';
import type { InstallSettings } from '../../agent/node/installer/settings.ts';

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

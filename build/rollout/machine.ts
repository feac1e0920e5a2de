import type { Labels } from '../../agent/config/labels.ts';
import type { InstallSettings } from '../../agent/installer/settings.ts';

/** A host that answers on SSH, with all that the document says of it. */
export interface Machine {
  readonly name: string;
  readonly host: string;
  readonly port: number;
  readonly group?: string | undefined;
  readonly user?: string | undefined;
  readonly key?: string | undefined;
  readonly jump?: string | undefined;
  readonly labels: Labels;
  readonly disk?: InstallSettings['disk'] | undefined;
  readonly wipe?: InstallSettings['wipe'];
}

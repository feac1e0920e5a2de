import type { Labels } from '../../agent/config/labels.ts';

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
}

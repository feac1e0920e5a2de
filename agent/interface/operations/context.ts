import type { Confirmations } from '../../cluster/accounts/confirmations.ts';
import type { KeyHolder } from '../../cluster/cluster-key/held-keys.ts';
import type { ConsensusPart } from '../../cluster/consensus/consensus.ts';
import type { AskReports } from '../../cluster/settings/reports.ts';
import type { OperationContext } from '../../runtime/contract/operation.ts';
import type { ServiceHooks } from '../../runtime/contract/service.ts';
import type { Departure } from './departure.ts';

/** The running parts of the agent that its own operations use. */
export interface CoreContext extends OperationContext, Required<Omit<ServiceHooks, 'controllers'>> {
  readonly consensus: ConsensusPart;
  readonly keys: KeyHolder;
  readonly departure: Departure;
  /** The names of all roles, also of those that this image lacks. */
  readonly roles: readonly string[];
  readonly confirmations: Confirmations;
  readonly askSettings: AskReports;
  /** See `createChangeLimit`. */
  mayChangeOwn(name: string): boolean;
  /** The id of this node. */
  self(): string | undefined;
  now(): Date;
  /** Take no new work. @returns what still runs on this node */
  drain(): Promise<readonly string[]>;
  /** Serf's force-leave, with prune. */
  forceLeave(id: string): Promise<void>;
  /** Called with the operator's complete list of join addresses after each change. */
  joinsChanged(addresses: readonly string[]): void;
  /** Restart the agent within the same process. */
  again(): void;
}

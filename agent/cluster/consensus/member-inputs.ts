import type { Settings } from '../../base/config/settings.ts';
import type { Gossip, KnownCard, Mesh, Timers } from '../engine/resources.ts';

export interface MemberInputs {
  readonly self: string;
  readonly settings: Settings;
  readonly caKeys: readonly Uint8Array[];
  /** See `isRelayed`: etcd must not start here. */
  readonly isRelayed?: boolean;
  /** Ids of the nodes that a closed cluster does not make voters. */
  readonly barred?: ReadonlySet<string>;
  /** See `plannedAbsences`. */
  readonly away?: ReadonlySet<string>;
  readonly mesh: Mesh | undefined;
  readonly timers: Timers;
  readonly gossip: Gossip | undefined;
  readonly cards: readonly KnownCard[];
  readonly present: readonly string[];
  readonly nowMs: number;
  /** An operator makes the node leave: its wish takes precedence. */
  readonly leaving: boolean;
}

import type { UnitState } from '../engine/units.ts';
import type { EtcdMember } from '../etcd/types.ts';
import type { Durable } from '../genesis/durable.ts';
import type { FoundingView } from '../genesis/founding.ts';
import type { Observation } from '../genesis/observation.ts';
import type { JoiningStep } from './joining.ts';
import type { SnapshotState } from './snapshot-keeper.ts';

/** What the conditions are made of. */
export interface ConditionFacts {
  readonly durable: Durable;
  readonly observation: Observation;
  readonly founding: FoundingView;
  readonly joining: JoiningStep;
  readonly unit: UnitState;
  readonly meshReady: boolean;
  readonly quorum: boolean;
  /** Monotonic ms since when there is no quorum. */
  readonly quorumLostMs?: number | undefined;
  /** A majority of this cluster has answered since the agent started. */
  readonly hadQuorum?: boolean | undefined;
  readonly members: readonly EtcdMember[];
  readonly alarms: readonly string[];
  readonly snapshot?: SnapshotState | undefined;
  readonly nameOf: (id: string) => string;
  /** Id to version of etcd, of the nodes of our cluster. */
  readonly versions: ReadonlyMap<string, string>;
  readonly peerPort: number;
  readonly clientPort: number;
}

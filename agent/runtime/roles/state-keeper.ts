import type { FoundCondition } from '../../cluster/engine/controller.ts';
import type { ReplicaState } from '../../cluster/engine/resources.ts';
import type { Restored, Role, RoleContext } from '../contract/workload.ts';

/** Keeps the states of roles on more than one node; by `replica/`. */
export interface StateKeepers {
  /** Undefined for a role without a state. */
  keeperOf(role: Role): StateKeeper | undefined;
}

/** One role's state while its holder starts, works and stops. */
export interface StateKeeper {
  /** The role may come here soon: do the part of {@link restore} that needs no right to it. Never throws. */
  expect(): Promise<void>;
  /**
   * Before the units start: have the folder as it was committed last.
   *
   * @param isInUse the units still run, after {@link handOver}: the folder stays as it is
   * @throws AgentError `replica.unreachable`, `replica.lost`, `disk.full`
   */
  restore(fence: string, signal: AbortSignal, isInUse?: boolean): Promise<Restored>;
  /** While the units run. @returns why they can hardly save their state on this machine */
  health(): Promise<true | string>;
  /** Keep what changes from now on. */
  begin(context: () => RoleContext): void;
  /** The units have stopped: keep what they left. Does nothing before `begin`. @param clean they did so in order */
  finish(clean: boolean, deadlineMs: number): Promise<void>;
  /** The units go on, and the agent restarts. @returns whether all that was taken is committed */
  handOver(deadlineMs: number): Promise<boolean>;
  /** At once. */
  end(): void;
  state(): ReplicaState | undefined;
  conditions(): readonly FoundCondition[];
}

import type { FoundCondition } from './controller.ts';

/** Why a node must not participate in its cluster, and how to resolve it. */
export interface HaltReason {
  readonly code: string;
  /** Absent where another part of the agent shows the condition. */
  readonly condition?: FoundCondition;
}

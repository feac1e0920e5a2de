import type { Plan } from '../definition/plan.ts';
import type { DiskIdentifiers } from './disk/identifiers.ts';
import type { RootTree } from './root-tree.ts';

export interface AssembleOptions {
  readonly plan: Plan;
  readonly root: RootTree;
  readonly ids: DiskIdentifiers;
  /** Seconds since 1970. */
  readonly epoch: number;
  readonly workFolder: string;
  readonly signal: AbortSignal;
  /** In the target's own measure: bytes of a disk, of a layer. */
  readonly onProgress?: (done: number, total: number) => void;
}

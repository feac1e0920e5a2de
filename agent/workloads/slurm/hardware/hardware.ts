/** What this machine reports to SLURM, and when it should register again. Pure. */
import type { NodeState } from '../node-state.ts';
import { type Gpus, gresOf, NO_GPUS } from './gpus.ts';

export interface Hardware {
  readonly gpus: Gpus;
  /** As SLURM counts them. */
  readonly processors: number;
  /** Of the processor; empty when unknown. */
  readonly model: string;
  /** MiB */
  readonly memory: number;
}

export const NOT_LOOKED_AT: Hardware = { gpus: NO_GPUS, processors: 0, model: '', memory: 0 };

/**
 * For jobs. Another kernel finds some MiB more or less in the same machine, and SLURM starts no more jobs where there is
 * one MiB less than the node first reported.
 */
const SHARE = 0.98;

/** What slurmd registers with beside what it finds itself: slurm.conf(5). */
export function registrationOf({ gpus, memory }: Hardware): string {
  return `${memory === 0 ? '' : ` RealMemory=${Math.floor(memory * SHARE)}`}${gresOf(gpus)}`;
}

/** SLURM ignores additional hardware of a known node. */
export function hasGrown({ gpus, processors, memory }: Hardware, known: NodeState): boolean {
  return (
    gpus.files.length > known.gpus ||
    processors > known.processors ||
    Math.floor(memory * SHARE * SHARE) > known.memory
  );
}

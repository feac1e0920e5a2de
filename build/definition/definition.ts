import type { LockedEnvironment } from './environments.ts';
import type { AptRepository } from './plan.ts';
import type { Settings } from './schema.ts';

/** A definition without a mistake, every default filled in and every file read. */
export interface Definition extends Omit<Settings, 'files' | 'environments'> {
  readonly environments: readonly LockedEnvironment[];
  /** `base.repositories`, each with its key. */
  readonly repositories?: readonly AptRepository[];
  readonly files: readonly DefinedFile[];
  /** Where it came from, for messages: a path, or `the built-in default`. */
  readonly origin: string;
}

export interface DefinedFile {
  readonly path: string;
  readonly mode: number;
  readonly text: string;
}

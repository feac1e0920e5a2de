import type { LockedEnvironment } from './environments.ts';
import type { Settings } from './schema.ts';

/** A definition without a mistake, every default filled in and every file read. */
export interface Definition extends Omit<Settings, 'files' | 'environments'> {
  readonly environments: readonly LockedEnvironment[];
  readonly files: readonly DefinedFile[];
  /** Where it came from, for messages: a path, or `the built-in default`. */
  readonly origin: string;
}

export interface DefinedFile {
  readonly path: string;
  readonly mode: number;
  readonly text: string;
}

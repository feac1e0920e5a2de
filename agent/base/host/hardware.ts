import * as os from 'node:os';

/** Those that programs may run on, each thread counted. */
export function processors(): number {
  return os.availableParallelism();
}

/** What the kernel has for programs and itself, in bytes. */
export function memoryBytes(): number {
  return os.totalmem();
}

/** One connection for several runs of ssh(1): ControlMaster in ssh_config(5). Without it, each run logs in itself. */
import { tryRun } from '../host.ts';

/** Seconds without use after which a connection ends, should nobody be left to close it. */
const UNUSED_SECONDS = 60;
const MASTER = ['-o', 'ControlMaster=yes', '-o', `ControlPersist=${UNUSED_SECONDS}`, '-fN'];

export interface SharedConnection {
  /** Resolves when it is open, and also when it cannot be: each run then reports its own failure. */
  readonly opened: Promise<unknown>;
  isOpen(): Promise<boolean>;
  close(): Promise<unknown>;
}

/** @param ssh the command with its options, which name a ControlPath for the destination */
export function shareConnection(
  ssh: readonly [string, ...string[]],
  destination: string,
  options: { readonly env: Readonly<Record<string, string>>; readonly signal: AbortSignal },
): SharedConnection {
  return {
    opened: tryRun([...ssh, ...MASTER, destination], options),
    isOpen: async () => (await tryRun([...ssh, '-O', 'check', destination])).exitCode === 0,
    close: () => tryRun([...ssh, '-O', 'exit', destination]),
  };
}

/** One connection for several runs of ssh(1): ControlMaster in ssh_config(5). Without it, each run logs in itself. */
import { addAbortListener } from 'node:events';
import { tryRun } from '../host.ts';

/** Seconds without use after which a connection ends, should nobody be left to close it. */
const UNUSED_SECONDS = 60;
const MASTER = ['-o', 'ControlMaster=yes', '-o', `ControlPersist=${UNUSED_SECONDS}`, '-fN'];

export interface SharedConnection {
  /** Resolves when it is open, and also when it cannot be: each run then reports its own failure. */
  readonly opened: Promise<unknown>;
  isOpen(): Promise<boolean>;
  close(): Promise<unknown>;
  /**
   * Close it when a run is stopped: it has the pipes of that run, and keeps them open as long as the remote command hangs.
   *
   * @returns to dispose of when the run has ended
   */
  endsWith(stop: { readonly signal?: AbortSignal; readonly timeoutMs?: number }): Disposable;
}

/** @param ssh the command with its options, which name a ControlPath for the destination */
export function shareConnection(
  ssh: readonly [string, ...string[]],
  destination: string,
  options: { readonly env: Readonly<Record<string, string>>; readonly signal: AbortSignal },
): SharedConnection {
  const close = () => tryRun([...ssh, '-O', 'exit', destination]);
  return {
    opened: tryRun([...ssh, ...MASTER, destination], options),
    isOpen: async () => (await tryRun([...ssh, '-O', 'check', destination])).exitCode === 0,
    close,
    endsWith({ signal, timeoutMs }) {
      // Later than the run's own limit, which says why it has ended.
      const limit = timeoutMs === undefined ? undefined : AbortSignal.timeout(timeoutMs + 1_000);
      return addAbortListener(AbortSignal.any([signal ?? [], limit ?? []].flat()), () => void close());
    },
  };
}

import { children, clock, userProcesses } from '../host.ts';
import { ACCOUNT_IDS } from '../records/records.ts';

/** What runs here in the name of accounts of the cluster: logins, jobs, and what they left behind. */
export interface Sessions {
  /** Ids of accounts that have a process. */
  readonly list: () => Promise<readonly number[]>;
  /** Ends all processes of an account. */
  readonly end: (id: number) => Promise<void>;
}

/** For programs to exit; then they are killed. */
const POLITE_MS = 5_000;
const LOOK_MS = 250;

export const SESSIONS: Sessions = {
  async list() {
    const users = new Set((await userProcesses()).map(({ user }) => user));
    return [...users].filter((id) => id >= ACCOUNT_IDS.first && id <= ACCOUNT_IDS.last);
  },
  async end(id) {
    await signalAll(id, 'SIGTERM');
    const endMs = clock.monotonicMs() + POLITE_MS;
    while (clock.monotonicMs() < endMs) {
      if (!(await userProcesses()).some(({ user }) => user === id)) return;
      await clock.pause(LOOK_MS);
    }
    await signalAll(id, 'SIGKILL');
  },
};

async function signalAll(id: number, signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
  for (const { pid, user } of await userProcesses()) {
    const process = user === id ? children.identify(pid) : undefined;
    if (process !== undefined) children.sendSignal(process, signal);
  }
}

import type { UserProcess } from '../../base/host/user-processes.ts';
import { children, clock, userProcesses } from '../../base/host.ts';
import { accountId } from '../../base/records/records.ts';

/** What runs here in the name of accounts of the cluster: logins, jobs, and what they left behind. */
export interface Sessions {
  /** Ids that have a process, and that an account can have. */
  readonly list: () => Promise<readonly number[]>;
  /** Ends all processes of an account: sessions, which could start jobs, then jobs, then notebooks. */
  readonly end: (id: number) => Promise<void>;
}

/** What the server of a notebook calls its process: image-layers/jupyterhub/files/usr/lib/clusteros/notebooks/notebook. */
const NOTEBOOK_PROCESS = 'notebook';
/** The order in which they end. */
const TURNS = { session: 1, job: 2, notebook: 3 };
/** For the programs of one turn to exit; then they are killed. */
const POLITE_MS = 4_000;
const LOOK_MS = 250;

export const SESSIONS: Sessions = {
  async list() {
    const users = new Set((await userProcesses()).map(({ user }) => user));
    return [...users].filter((id) => accountId.safeParse(id).success);
  },
  async end(id) {
    for (const turn of Object.values(TURNS)) {
      const due = async () => dueAt(turn, id, await userProcesses());
      let left = await due();
      signalAll(left, 'SIGTERM');
      const endMs = clock.monotonicMs() + POLITE_MS;
      while (left.length > 0 && clock.monotonicMs() < endMs) {
        await clock.pause(LOOK_MS);
        left = await due();
      }
      signalAll(left, 'SIGKILL');
    }
  },
};

/** A process can take any name, but that only delays its end: the last turn has all of them. */
function dueAt(turn: number, id: number, all: readonly UserProcess[]): UserProcess[] {
  const byPid = new Map(all.map((it) => [it.pid, it]));
  const turnOf = (process: UserProcess) => {
    const seen = new Set<UserProcess>();
    for (let it = byPid.get(process.pid); it && !seen.has(it); it = byPid.get(it.parent)) {
      if (it.name === NOTEBOOK_PROCESS) return TURNS.notebook;
      if (it.name === 'slurmstepd') return TURNS.job;
      seen.add(it);
    }
    return TURNS.session;
  };
  return all.filter((it) => it.user === id && turnOf(it) <= turn);
}

function signalAll(processes: readonly UserProcess[], signal: 'SIGTERM' | 'SIGKILL'): void {
  for (const { pid } of processes) {
    const process = children.identify(pid);
    if (process !== undefined) children.sendSignal(process, signal);
  }
}

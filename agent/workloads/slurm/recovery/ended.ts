/** A job that has ended, as jobcomp/filetxt writes it when it does: the next holder knows what the saved state does not. */
export interface Ended {
  readonly job: string;
  /** What scancel and scontrol call it: `17`, or `15_2` for a task of an array. */
  readonly name: string;
  /** Number of the array, and of the task in it. */
  readonly task?: { readonly array: string; readonly index: number } | undefined;
  /** `COMPLETED`, `FAILED`, ... */
  readonly state: string;
  /** As a shell has it. */
  readonly exit?: number | undefined;
  /** Seconds since the epoch, by the controller's clock. */
  readonly endedAt: number;
  /** It has failed without a node: slurmctld gives a job its number and its files before it refuses it. */
  readonly isRefused?: true;
}

/**
 * Users choose the name before the state, and the folder and the account between head and tail; SLURM quotes none of them.
 * The plugin of submission.ts keeps ` JobState=` out of the name.
 */
const HEAD = /^JobId=(\d+).*? JobState=(\S+).*? EndTime=(\S+)( NodeList=(?:\(null\))? )?/s;
const TAIL =
  / ArrayJobId=(\d+) ArrayTaskId=(\d+)(?: HetJobId=\d+ HetJobOffset=\d+)? DerivedExitCode=\S+ ExitCode=\S+ ?$/;
const EXIT = / ExitCode=(\d+):(\d+) ?$/;

/** A job that goes back to the queue has a line too: `PENDING`, or `NODE_FAIL`, after which SLURM itself decides. Pure. */
export function isFinal({ state }: Ended): boolean {
  return state !== 'PENDING' && state !== 'NODE_FAIL';
}

/** Every line of `Key=value Key=value`; a last line that was cut is left out. Pure. */
export function endedIn(log: string): readonly Ended[] {
  const lines = log.slice(0, log.lastIndexOf('\n') + 1).split('\n');
  return lines.flatMap((line) => {
    const [, job, state, end, noNodes] = HEAD.exec(line) ?? [];
    if (job === undefined || state === undefined || end === undefined) return [];
    const [, array, task] = TAIL.exec(line) ?? [];
    const of = array === undefined || task === undefined ? undefined : { array, index: Number(task) };
    const name = of === undefined ? job : `${of.array}_${of.index}`;
    const [, code = 0, signal = 0] = (EXIT.exec(line) ?? []).map(Number);
    const exit = (signal > 0 ? 128 + signal : code) % 256;
    const refused = state === 'FAILED' && noNodes !== undefined && { isRefused: true as const };
    return [{ job, name, task: of, state, exit, endedAt: Date.parse(`${end}Z`) / 1000, ...refused }];
  });
}

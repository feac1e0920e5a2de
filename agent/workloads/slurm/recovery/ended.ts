/** A job that has ended, as jobcomp/filetxt writes it when it does: the next holder knows what the saved state does not. */
export interface Ended {
  readonly job: string;
  /** What scancel and scontrol call it: `17`, or `15_2` for a task of an array. */
  readonly name: string;
  /** Number of the array, and of the task in it. */
  readonly task?: { readonly array: string; readonly index: number } | undefined;
  /** `COMPLETED`, `FAILED`, ... */
  readonly state: string;
  /** Seconds since the epoch, by the controller's clock. */
  readonly endedAt: number;
}

/** A job that goes back to the queue has a line too: `PENDING`, or `NODE_FAIL`, after which SLURM itself decides. Pure. */
export function isFinal({ state }: Ended): boolean {
  return state !== 'PENDING' && state !== 'NODE_FAIL';
}

/** Every line of `Key=value Key=value`; a last line that was cut is left out. Pure. */
export function endedIn(log: string): readonly Ended[] {
  const lines = log.slice(0, log.lastIndexOf('\n') + 1).split('\n');
  return lines.flatMap((line) => {
    const read = (key: string) => new RegExp(`(?:^| )${key}=(\\S+)`).exec(line)?.[1];
    const [job, state, end] = [read('JobId'), read('JobState'), read('EndTime')];
    // The name of a job may hold anything: what we look for after it stands last.
    if (job === undefined || state === undefined || end === undefined) return [];
    const [array, task] = [read('ArrayJobId'), read('ArrayTaskId')];
    const of = array === undefined || task === undefined ? undefined : { array, index: Number(task) };
    const name = of === undefined ? job : `${of.array}_${of.index}`;
    return [{ job, name, task: of, state, endedAt: Date.parse(`${end}Z`) / 1000 }];
  });
}

import { OperatorError } from '../errors.ts';
import { interrupted } from '../host.ts';
import type { Detail, Progress } from '../progress.ts';
import type { Machine } from './machine.ts';

/** What became of one machine. An internal error is not an outcome: it ends the whole run. */
export type Outcome<T> =
  | { readonly machine: Machine; readonly value: T; readonly error?: undefined }
  | { readonly machine: Machine; readonly value?: undefined; readonly error: OperatorError };

interface EachOptions<T> {
  /** How many at once. */
  readonly parallel: number;
  readonly signal: AbortSignal;
  readonly progress: Progress;
  /** A few words beside the machine's name. */
  readonly say: (value: T) => string;
  readonly onOutcome?: (outcome: Outcome<T>) => void;
}

/**
 * Do the same on many machines. One that fails does not stop the others.
 *
 * @returns in the order of `machines`
 * @throws OperatorError `interrupted` when the signal came: then nothing new was begun, and what had begun has ended
 */
export async function onEachMachine<T>(
  machines: readonly Machine[],
  work: (machine: Machine, report: (detail: Detail) => void) => Promise<T>,
  { parallel, signal, progress, say, onOutcome }: EachOptions<T>,
): Promise<Outcome<T>[]> {
  const outcomes: Outcome<T>[] = [];
  const waiting = machines.entries();
  const one = async (machine: Machine): Promise<Outcome<T>> => {
    try {
      const value = await progress.step(
        machine.name,
        async (report) => {
          try {
            return await work(machine, report);
          } catch (error) {
            // The row keeps the last words.
            if (error instanceof OperatorError) report(error.message);
            throw error;
          }
        },
        say,
      );
      return { machine, value };
    } catch (error) {
      if (error instanceof OperatorError && error.code !== 'interrupted') return { machine, error };
      throw error;
    }
  };
  // They share one iterator: each takes the next machine that nobody has.
  const worker = async () => {
    for (const [index, machine] of waiting) {
      if (signal.aborted) throw interrupted();
      const outcome = await one(machine);
      outcomes[index] = outcome;
      onOutcome?.(outcome);
    }
  };
  const workers = await Promise.allSettled(Array.from({ length: parallel }, worker));
  const failed = workers.find((each) => each.status === 'rejected');
  if (failed !== undefined) throw failed.reason;
  return outcomes;
}

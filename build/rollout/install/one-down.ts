/** What took one node of a running cluster down must not reach the others. */
import { OperatorError } from '../../errors.ts';

/** After any other error the machine still runs its old system. */
const DOWN = ['install.failed', 'install.lost', 'install.busy', 'node.not-ready'];

/** @returns a wrapper for each machine's work, which throws `install.skipped` once a node is down */
export function untilOneIsDown(): <T>(name: string, work: () => Promise<T>) => Promise<T> {
  let down: string | undefined;
  return async (name, work) => {
    if (down !== undefined)
      throw new OperatorError({
        code: 'install.skipped',
        message: `not started: ${down} has not come back`,
        fix: `bring ${down} back, then run the same command again`,
      });
    return await work().catch((error: unknown) => {
      if (error instanceof OperatorError && DOWN.includes(error.code)) down = name;
      throw error;
    });
  };
}

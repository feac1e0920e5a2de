import { clock } from '../../base/host.ts';
import { firstFew } from '../../base/terminal/table.ts';
import { drainSelf } from '../operations/membership.ts';
import { type Context, call, type Options, printResult } from './context.ts';

const LOOK_MS = 1_000;

/**
 * Drain this node, and wait until its jobs and pods have ended or `shutdown.wait` has passed.
 *
 * @throws AgentError when the agent does not answer: the shutdown then continues
 */
export async function beforeShutdown(context: Context, options: Options): Promise<void> {
  const startMs = clock.monotonicMs();
  for (let told = ''; ; await clock.pause(LOOK_MS)) {
    const { running, waitSeconds } = await call(context, drainSelf, {});
    const words = firstFew(running);
    if (running.length === 0 || clock.monotonicMs() - startMs >= waitSeconds * 1_000) {
      return printResult(context, options, { running }, () =>
        running.length === 0
          ? 'this node is drained'
          : `timed out after ${waitSeconds} s; shutting down with ${words}`,
      );
    }
    if (words !== told)
      context.print('stderr', `waiting up to ${waitSeconds} s (shutdown.wait) for ${words}\n`);
    told = words;
  }
}

import { AgentError } from '../../../base/errors.ts';
import { until } from '../../../runtime/contract/poll.ts';
import type { Ask } from '../departed.ts';

/** How long a slurmctld that has just started may be silent. */
export const ANSWER_MS = 60_000;

/**
 * For commands whose loss would run a job twice, or leave it held. Their exit code does not tell a busy slurmctld from a
 * job that has ended; so one that fails is sent once more, when slurmctld answers.
 *
 * @returns what throws AgentError `program.failed` when slurmctld stays silent
 */
export function insisting(ask: Ask, signal: AbortSignal): Ask {
  return async (...argv) => {
    const said = await ask(...argv);
    if (said !== undefined) return said;
    if (!(await until(() => isUp(ask), ANSWER_MS, signal))) throw noAnswer();
    const again = await ask(...argv);
    if (again === undefined && !(await isUp(ask))) throw noAnswer();
    return again;
  };
}

/** Whether slurmctld answers now. */
export async function isUp(ask: Ask): Promise<boolean> {
  return (await ask('scontrol', 'ping')) !== undefined;
}

export function noAnswer(): AgentError {
  const message = 'slurmctld stopped responding during queue recovery';
  return new AgentError({ code: 'program.failed', exit: 'internal', message });
}

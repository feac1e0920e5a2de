import type { StepName } from '../../base/config/settings.ts';
import { stepOf } from '../../base/config/steps.ts';
import { mayStop } from '../timers/agree.ts';

/** On machines of the usual pace. */
const TURN_MS = 15_000;

/**
 * Voters restart one after the other by the time of day, which synchronized clocks share: all at once would stop the
 * cluster. A voter that restarts in the first half of its turn is back before the next one's. Pure.
 */
export function isTurn(
  self: string,
  members: readonly { readonly name: string }[] | undefined,
  now: Date,
  step: StepName,
): boolean {
  if (members === undefined) return false;
  const turnMs = TURN_MS * stepOf(step).slack;
  const names = members.map(({ name }) => name).sort();
  const isOurs =
    Math.floor(now.getTime() / turnMs) % Math.max(1, names.length) === Math.max(0, names.indexOf(self));
  return isOurs && now.getTime() % turnMs < turnMs / 2;
}

/**
 * Whether the cluster can miss this voter for the time of a restart. When others have failed, those that are left must be a
 * majority without it; when none has, two voters take the short loss of their quorum. Pure.
 *
 * @param failed node ids
 */
export function sparesVoter(
  self: string,
  members: readonly { readonly name: string; readonly learner: boolean }[],
  failed: ReadonlySet<string>,
): boolean {
  const voters = members
    .filter(({ learner }) => !learner)
    .map(({ name }) => ({ id: name, answers: !failed.has(name) }));
  return voters.every(({ id, answers }) => answers || id === self) || mayStop(voters, self);
}

/**
 * Which revision a node runs, and how a trial ends. A change that can cut nodes off is only in memory until it has
 * proved itself, and each node drops it by its own clock: the way back needs no quorum, no peer and no disk. Pure.
 */
import { canCutOff } from '../../base/config/scope.ts';
import { changedBetween, only } from '../../base/config/values.ts';
import type { Revision, SettingsRecord, Trial } from '../../base/records/settings.ts';
import { firstFew } from '../../base/terminal/table.ts';
import type { Report } from './reports.ts';

/** Until the controllers have acted on a change, a working connection proves nothing. */
export const SETTLE_MS = 10_000;
const VERDICT_MS = 35_000;
/** Below the minute after which a silent voter is replaced. */
export const GIVE_UP_MS = 45_000;
/** Other nodes wait for the judge this long, since it knows the reason. */
export const ORPHAN_MS = 90_000;
/** The cause may have been an unrelated outage. */
export const RETRY_MS = 3_600_000;

export interface Position {
  readonly kept: Revision;
  readonly tried?: string | undefined;
  /** Runs in the place of `kept`. */
  readonly candidate?: { readonly revision: Revision; readonly untilMs: number; readonly isAlone: boolean };
  /** The cluster's current revision cut this node off. */
  readonly refused?: { readonly id: string; readonly untilMs: number } | undefined;
}

export interface Situation {
  /** As last read. */
  readonly record: SettingsRecord;
  readonly self: string;
  readonly cluster: string;
  readonly slack: number;
  /** The candidate has settled, and this node is connected with it. */
  readonly isProven: boolean;
  readonly nowMs: number;
}

export function nextPosition(position: Position, situation: Situation): Position {
  const { tried, candidate, refused } = position;
  const { record, self, cluster, slack, isProven, nowMs } = situation;
  const { current, trial } = record;
  const isRisky = changedBetween(position.kept.values, current.values).some(canCutOff);
  const hasPassed = candidate?.revision.id === current.id && (!candidate.isAlone || isProven);
  const kept = isRisky && !hasPassed ? position.kept : current;
  if (trial?.cluster === cluster && trial.nodes.includes(self)) {
    const { revision } = trial;
    if (candidate?.revision.id === revision.id && nowMs < candidate.untilMs) return position;
    if (tried === revision.id) return { kept, tried, refused };
    const untilMs = nowMs + GIVE_UP_MS * trial.slack;
    return { kept, tried: revision.id, refused, candidate: { revision, untilMs, isAlone: false } };
  }
  if (kept === current) return { kept, tried };
  if (candidate?.revision.id === current.id) {
    if (nowMs < candidate.untilMs) return position;
    return { kept, tried, refused: { id: current.id, untilMs: nowMs + RETRY_MS } };
  }
  if (refused?.id === current.id && nowMs < refused.untilMs) return { kept, tried, refused };
  // This node missed the trial. It keeps the harmless part at once, and tries the rest alone.
  const values = { ...only(current.values, (it) => !canCutOff(it)), ...only(kept.values, canCutOff) };
  return {
    kept: { ...current, id: `${current.id}-in-part`, values },
    tried,
    candidate: { revision: current, untilMs: nowMs + GIVE_UP_MS * slack, isAlone: true },
  };
}

export interface Verdict {
  /** The reason; absent when the change stays. */
  readonly takenBack?: string;
}

/** @returns undefined while the trial goes on */
export function verdictOf(
  { revision: { id }, nodes, slack }: Trial,
  reports: ReadonlyMap<string, Report>,
  ageMs: number,
  nameOf: (node: string) => string,
): Verdict | undefined {
  const isLate = ageMs >= VERDICT_MS * slack;
  const faults = nodes.flatMap((node) => {
    const report = reports.get(node);
    const fault = (text: string, isFinal = false) => [{ name: nameOf(node), text, isFinal }];
    if (report === undefined) return fault('no answer');
    if (report.dropped === id) return fault(isLate ? 'not confirmed in time' : 'the agent restarted', true);
    if (report.trouble !== undefined) return fault(report.trouble);
    return report.runs === id && report.forMs >= SETTLE_MS * slack ? [] : fault('not applied in time');
  });
  if (faults.length === 0) return {};
  const decisive = faults.filter(({ isFinal }) => isFinal || isLate);
  if (decisive.length === 0) return undefined;
  const reasons = [...Map.groupBy(decisive, ({ text }) => text)].map(
    ([text, some]) => `${firstFew(some.map(({ name }) => name).sort())}: ${text}`,
  );
  return { takenBack: reasons.slice(0, 5).join('; ') };
}

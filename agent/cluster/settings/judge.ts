import { clock } from '../../base/host.ts';
import type { AskReports } from './reports.ts';
import { conclude, type SettingsEtcd, type Stored } from './store.ts';
import { ORPHAN_MS, SETTLE_MS, type Verdict, verdictOf } from './trial.ts';

/**
 * Ends trials; called in each pass on a core node. The node that started a trial judges it, and any other takes the
 * change back when no verdict comes. The returned function throws EtcdError.
 */
export function createJudge(
  etcd: SettingsEtcd,
  ask: AskReports,
  nameOf: (node: string) => string,
  now = clock.monotonicMs,
): (stored: Stored, self: string, cluster: string) => Promise<void> {
  let seen: { readonly id: string; readonly sinceMs: number; takenBack?: string | undefined } | undefined;
  return async (stored, self, cluster) => {
    const { trial } = stored;
    if (trial === undefined) return;
    const { revision, judge, slack } = trial;
    if (seen?.id !== revision.id) seen = { id: revision.id, sinceMs: now() };
    const ageMs = now() - seen.sinceMs;
    let verdict: Verdict | undefined;
    // Without a quorum the reason waits here until the nodes have gone back.
    if (seen.takenBack !== undefined) verdict = { takenBack: seen.takenBack };
    else if (trial.cluster !== cluster) verdict = { takenBack: 'the cluster was restored during the trial' };
    else if (judge === self && ageMs >= SETTLE_MS * slack)
      verdict = verdictOf(trial, await ask(trial.nodes), ageMs, nameOf);
    else if (ageMs >= ORPHAN_MS * slack) verdict = { takenBack: `${nameOf(judge)} did not finish the trial` };
    seen.takenBack = verdict?.takenBack;
    if (verdict !== undefined) await conclude(etcd, stored, revision, verdict.takenBack);
  };
}

/** The holder's side of offers.ts: it releases receipts, and takes those that came too late for a recovery. */
import { clock } from '../../../base/host.ts';
import { ownCardOf } from '../../../cluster/discovery/own-card.ts';
import type { RoleContext } from '../../../runtime/contract/workload.ts';
import { stateFolder } from '../programs.ts';
import { gapLacking, readGaps } from '../recovery/gaps.ts';
import { submitUnderNewNumbers } from '../recovery/new-numbers.ts';
import { readLost, recordOf } from '../recovery/record.ts';
import { savedNextJob } from '../recovery/saved-number.ts';
import { type Claim, claims } from './messages.ts';
import { receiptOn } from './remote.ts';

/** The agent hears of a changed file within this time. */
const HEARD_MS = 1_000;

export interface HandOver {
  /** The queue is right, and is held here until the signal. */
  begin(context: RoleContext, signal: AbortSignal): void;
  /** @returns the claims that are released; undefined while this node cannot tell */
  offered(asker: string | undefined, body: unknown): Promise<readonly Claim[] | undefined>;
  /** Submit the offered jobs that a crash has taken. @throws AgentError `program.`... */
  takeLate(context: RoleContext, signal: AbortSignal): Promise<void>;
}

export function createHandOver(nowMs = clock.monotonicMs): HandOver {
  let held: { readonly context: RoleContext; readonly signal: AbortSignal } | undefined;
  /** What slurmctld had saved at a time, and is not known to be committed. */
  let seen: { readonly next: number; readonly atMs: number } | undefined;
  /** The committed state has every job with a lower number, except for the gaps. */
  let committed = 0;
  const late = new Map<string, readonly Claim[]>();

  const follow = async (context: RoleContext): Promise<void> => {
    if (seen !== undefined && context.lagMs() + HEARD_MS < nowMs() - seen.atMs)
      [committed, seen] = [seen.next, undefined];
    seen ??= { next: await savedNextJob(stateFolder(context)), atMs: nowMs() };
  };

  return {
    begin(context, signal) {
      [held, seen, committed] = [{ context, signal }, undefined, 0];
      late.clear();
    },
    async offered(asker, body) {
      if (held === undefined || held.signal.aborted) return undefined;
      const { context, signal } = held;
      const offer = claims.parse(body);
      await follow(context);
      const gaps = await readGaps(stateFolder(context));
      const lacking = new Set(offer.filter((claim) => gapLacking(gaps, claim) !== undefined));
      const records = lacking.size === 0 ? [] : await readLost(stateFolder(context));
      const open = [...lacking].filter((claim) => recordOf(records, claim) === undefined);
      if (open.length > 0) late.set(asker ?? ownCardOf(context.view)?.id ?? '', open);
      const numberOf = (claim: Claim) => {
        if (!lacking.has(claim)) return Number(claim.job);
        const record = recordOf(records, claim);
        return record === undefined ? Number.POSITIVE_INFINITY : Number(record.now ?? claim.job);
      };
      return signal.aborted ? undefined : offer.filter((claim) => numberOf(claim) < committed);
    },
    async takeLate(context, signal) {
      if (late.size === 0) return;
      const lost = [...late].flatMap(([node, its]) => its.map((claim) => receiptOn(context, node, claim)));
      late.clear();
      const gaps = await readGaps(stateFolder(context));
      for (const gap of gaps) {
        const its = lost.filter((claim) => gapLacking(gaps, claim) === gap);
        if (its.length > 0) await submitUnderNewNumbers(its, gap, context, signal);
      }
    },
  };
}

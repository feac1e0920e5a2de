import type { StepName } from '../../base/config/settings.ts';
import { compareSteps, sameEtcd, slowestOf, USUAL } from '../../base/config/steps.ts';

/**
 * How the cluster agrees on one step: every voter reports what it needs and what its etcd runs with. The agent beside
 * the Raft leader proposes the step, and then gives the voters the turn to restart their etcd, one at a time and only
 * while the others are a majority. The record is in etcd, so that the next leader continues where this one ends.
 */

/** What a node says of itself. */
export interface Report {
  readonly need: StepName;
  /** What its etcd runs with; absent while none runs. */
  readonly runs?: StepName | undefined;
  /** Its settings say so: it takes no turn. */
  readonly fixed?: boolean | undefined;
  /** What makes it need the step. */
  readonly why?: string | undefined;
}

export interface Agreement {
  readonly step: StepName;
  readonly why: string;
  /** How long all voters must do with a faster step before the cluster takes it: doubled each time it was too soon. */
  readonly calmSeconds: number;
  readonly direction?: 'faster' | 'slower' | undefined;
}

export interface AgreementFacts {
  readonly nowMs: number;
  /** Of the leader: ourselves. */
  readonly self: string;
  readonly agreed: Agreement | undefined;
  readonly voters: readonly { readonly id: string; readonly answers: boolean }[];
  readonly reports: ReadonlyMap<string, Report>;
  readonly turn: string | undefined;
  /**
   * Nodes become members of etcd: each of them asks the voters that there are, and etcd ends when none answers. Or the
   * cluster key is being changed, for which the voters take turns too.
   */
  readonly isBusy: boolean;
  /** The cluster has no other node. etcd's timers are between members, and its restart would end every role. */
  readonly isAlone?: boolean;
  readonly patience: Patience;
  readonly nameOf: (id: string) => string;
}

/** Since when, in monotonic ms, something is so without a break, as far as this leader saw. */
export interface Patience {
  /** Most voters need a slower step, or the settings of a voter require it. */
  readonly slowerLastsMs?: number | undefined;
  readonly someNeedSlowerMs?: number | undefined;
  readonly fasterDoesMs?: number | undefined;
  readonly busyMs?: number | undefined;
  readonly turn?: { readonly id: string; readonly sinceMs: number } | undefined;
}

export type AgreementStep =
  | { readonly kind: 'none' }
  | { readonly kind: 'agree'; readonly agreement: Agreement }
  | { readonly kind: 'give-turn'; readonly id: string }
  | { readonly kind: 'end-turn'; readonly id: string };

/** Most voters are too slow, and elections would fail soon; or a setting requires it. */
const LASTS_MS = 15_000;
/**
 * One voter may be busy for a while, with a backup or an update: the others carry the cluster. Longer than the two
 * minutes of measurements and the minute after which a node drops its need.
 */
const SOME_MS = 240_000;
const CALM_SECONDS = 600;
const LONGEST_CALM_SECONDS = 4 * 3_600;
/** Of the calm, when no etcd has to be restarted for the faster step. */
const LEASE_ONLY = 0.1;
/** The longest wait for a busy cluster: perhaps it is the old pace that keeps it so. */
const BUSY_MS = 120_000;
/** A node that does not take its turn must not hold up the others. */
export const TURN_MS = 180_000;

/** The next step, and what to remember for the next look. Pure. */
export function planAgreement(facts: AgreementFacts): {
  readonly step: AgreementStep;
  readonly patience: Patience;
} {
  const { agreed, voters, reports, nowMs } = facts;
  if (voters.length === 0 || !reports.has(facts.self)) return { step: { kind: 'none' }, patience: {} };
  const needs = voters.map(({ id }) => ({ id, step: reports.get(id)?.need ?? USUAL }));
  const wanted = slowestOf(needs.map(({ step }) => step)) ?? USUAL;
  if (agreed === undefined) {
    const agreement = { step: wanted, why: whyOf(facts, wanted), calmSeconds: CALM_SECONDS };
    return { step: { kind: 'agree', agreement }, patience: {} };
  }
  const most = needs.map(({ step }) => step).sort(compareSteps)[Math.ceil(needs.length / 2) - 1] ?? USUAL;
  const asked = needs.filter(({ id }) => reports.get(id)?.fixed).map(({ step }) => step);
  const lasting = slowestOf([most, ...asked]) ?? USUAL;
  const since = (holds: boolean, before: number | undefined) => (holds ? (before ?? nowMs) : undefined);
  const waited = {
    slowerLastsMs: since(compareSteps(lasting, agreed.step) > 0, facts.patience.slowerLastsMs),
    someNeedSlowerMs: since(compareSteps(wanted, agreed.step) > 0, facts.patience.someNeedSlowerMs),
    fasterDoesMs: since(compareSteps(wanted, agreed.step) < 0, facts.patience.fasterDoesMs),
    busyMs: since(facts.isBusy, facts.patience.busyMs),
  };
  const next = changeOf(agreed, lasting, wanted, waited, nowMs);
  if (next !== undefined && facts.turn === undefined) {
    const direction = compareSteps(next, agreed.step) > 0 ? 'slower' : 'faster';
    const tooSoon = direction === 'slower' && agreed.direction === 'faster';
    const calmSeconds = tooSoon ? Math.min(LONGEST_CALM_SECONDS, agreed.calmSeconds * 2) : agreed.calmSeconds;
    const agreement = { step: next, why: whyOf(facts, next), calmSeconds, direction } as const;
    return { step: { kind: 'agree', agreement }, patience: {} };
  }
  return turnOf(facts, agreed.step, waited);
}

function changeOf(
  agreed: Agreement,
  lasting: StepName,
  wanted: StepName,
  { slowerLastsMs, someNeedSlowerMs, fasterDoesMs }: Patience,
  nowMs: number,
): StepName | undefined {
  const over = (sinceMs: number | undefined, ms: number) => sinceMs !== undefined && nowMs - sinceMs >= ms;
  if (over(someNeedSlowerMs, SOME_MS)) return wanted;
  if (over(slowerLastsMs, LASTS_MS)) return lasting;
  // The first step was agreed on while machines were starting, and a lease changes without a restart.
  const leaseOnly = agreed.direction === undefined ? 0 : LEASE_ONLY;
  const calmMs = agreed.calmSeconds * 1_000 * (sameEtcd(agreed.step, wanted) ? leaseOnly : 1);
  return over(fasterDoesMs, calmMs) ? wanted : undefined;
}

/**
 * Which voter may restart its etcd: none while another restarts or joins, none without a majority of others; the
 * leader last.
 */
function turnOf(
  facts: AgreementFacts,
  step: StepName,
  waited: Patience,
): { readonly step: AgreementStep; readonly patience: Patience } {
  const { voters, reports, turn, nowMs, self } = facts;
  const before = facts.patience.turn;
  const isDone = (id: string) => {
    const report = reports.get(id);
    const takesNone = report === undefined || report.fixed === true || report.runs === undefined;
    return takesNone || sameEtcd(report.runs, step);
  };
  if (turn !== undefined) {
    const since = before?.id === turn ? before : { id: turn, sinceMs: nowMs };
    const ended = !voters.some(({ id }) => id === turn) || (isDone(turn) && answers(facts, turn));
    const late = nowMs - since.sinceMs >= TURN_MS;
    return {
      step: ended || late ? { kind: 'end-turn', id: turn } : { kind: 'none' },
      patience: { ...waited, turn: since },
    };
  }
  const order = voters
    .map(({ id }) => id)
    .sort((a, b) => Number(a === self) - Number(b === self) || (a < b ? -1 : 1));
  // The last voter with a turn comes last, in case it did not use it.
  const at = before === undefined ? -1 : order.indexOf(before.id);
  const next = [...order.slice(at + 1), ...order.slice(0, at + 1)].find(
    (id) => !isDone(id) && answers(facts, id),
  );
  const waits = waited.busyMs !== undefined && nowMs - waited.busyMs < BUSY_MS;
  const give = next !== undefined && !waits && !facts.isAlone && mayStop(voters, next);
  return {
    step: give ? { kind: 'give-turn', id: next } : { kind: 'none' },
    patience: { ...waited, turn: before },
  };
}

function answers({ voters }: AgreementFacts, id: string): boolean {
  return voters.some((voter) => voter.id === id && voter.answers);
}

/**
 * The others continue without it, or there are none. Of two voters, both are needed: there are two only while a third
 * is joining, or the second is about to leave. Pure.
 */
export function mayStop(voters: AgreementFacts['voters'], id: string): boolean {
  const others = voters.filter((voter) => voter.id !== id);
  const living = others.filter((voter) => voter.answers).length;
  if (voters.length <= 1) return living === others.length;
  return living >= Math.floor(voters.length / 2) + 1;
}

function whyOf({ voters, reports, nameOf }: AgreementFacts, step: StepName): string {
  const slow = voters.filter(({ id }) => compareSteps(reports.get(id)?.need ?? USUAL, step) >= 0);
  const [first] = slow.toSorted((a, b) =>
    compareSteps(reports.get(b.id)?.need ?? USUAL, reports.get(a.id)?.need ?? USUAL),
  );
  if (step === 'fast' || first === undefined) return 'all voters are fast enough';
  const report = reports.get(first.id);
  const said = report?.fixed ? 'set in its settings' : (report?.why ?? 'it has not reported its timing yet');
  return `${nameOf(first.id)}: ${said}`;
}

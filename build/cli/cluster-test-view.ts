/** The results of `cluster test` as text. Pure. */
import type { CheckResult } from '../docker/checks/run-checks.ts';

/** A progress line. @param position 1 for the first */
export function progressLine(
  { check, outcome, seconds }: CheckResult,
  position: number,
  all: number,
): string {
  const count = `${position}`.padStart(`${all}`.length);
  const time = seconds >= 5 ? ` (${Math.round(seconds)} s)` : '';
  return `${count}/${all} ${outcome.result.padEnd(7)} ${check.sentence}${time}`;
}

/** What failed, why, and what to do; then the count. */
export function reportAsText(results: readonly CheckResult[]): string {
  const failures = results.flatMap(({ check, outcome }) =>
    outcome.result === 'failed'
      ? [
          `failed   ${check.sentence} (${check.id})`,
          ...outcome.reason.split('\n').map((line) => `         ${line}`),
          `  next   ${outcome.next}`,
          '',
        ]
      : [],
  );
  return [...failures, summaryOf(results)].join('\n');
}

/** `51 of 56 checks passed, 5 skipped: k3s is not part of this image` */
export function summaryOf(results: readonly CheckResult[]): string {
  const { passed, failed } = countOf(results);
  const reasons = new Map<string, number>();
  for (const { outcome } of results) {
    if (outcome.result === 'skipped') reasons.set(outcome.reason, (reasons.get(outcome.reason) ?? 0) + 1);
  }
  return [
    `${passed} of ${results.length} ${results.length === 1 ? 'check' : 'checks'} passed`,
    ...(failed === 0 ? [] : [`${failed} failed`]),
    ...[...reasons].map(([reason, count]) => `${count} skipped: ${reason}`),
  ].join(', ');
}

/** The document of --json. */
export function reportAsJson(cluster: string, results: readonly CheckResult[]) {
  return {
    cluster,
    ...countOf(results),
    total: results.length,
    checks: results.map(({ check: { id, sentence }, outcome, seconds }) => ({
      id,
      sentence,
      ...outcome,
      seconds,
    })),
  };
}

export function countOf(results: readonly CheckResult[]) {
  const count = (result: string) => results.filter(({ outcome }) => outcome.result === result).length;
  return { passed: count('passed'), failed: count('failed'), skipped: count('skipped') };
}

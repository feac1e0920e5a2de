/** The processes that a run has started, at any depth. */
import { readdirSync, readFileSync } from 'node:fs';

/** All are found before the first gets the signal: the children of one that ends have another parent. */
export function signalDescendants(signal: NodeJS.Signals): void {
  for (const pid of below(process.pid)) unlessGone(() => process.kill(pid, signal));
}

function below(pid: number): number[] {
  const children = (unlessGone(() => readdirSync(`/proc/${pid}/task`)) ?? []).flatMap(
    (task) =>
      unlessGone(() => readFileSync(`/proc/${pid}/task/${task}/children`, 'utf8').match(/\d+/g)) ?? [],
  );
  return children.map(Number).flatMap((child) => [child, ...below(child)]);
}

function unlessGone<T>(work: () => T): T | undefined {
  try {
    return work();
  } catch (error) {
    if (!['ENOENT', 'ESRCH', 'EPERM'].includes(error.code)) throw error;
  }
}

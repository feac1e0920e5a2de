/** The processes that a run has started, at any depth. */
import { childrenOf } from '../cluster/namespaces/processes.ts';

/** All are found before the first gets the signal: the children of one that ends have another parent. */
export function signalDescendants(signal: NodeJS.Signals): void {
  for (const pid of below(process.pid)) {
    try {
      process.kill(pid, signal);
    } catch (error) {
      if (!['ESRCH', 'EPERM'].includes(error.code)) throw error;
    }
  }
}

function below(pid: number): number[] {
  return childrenOf(pid).flatMap((child) => [child, ...below(child)]);
}

import type { Log } from '../../base/log.ts';
import { headline, type Status } from './status.ts';

/** A shorter failure is a warning: operators are alerted by errors in the journal. */
const LASTING_MS = 60_000;

/** Logs what changes in the status of the node: identity, seed, state and conditions. */
export function createStatusLog(log: Log, first: Status) {
  let told = first;
  let wasLasting = false;

  /** @param forMs how long the node has been in its state */
  return (status: Status, forMs: number): void => {
    if (told.id !== status.id) log.info('identity', { name: status.name, id: status.id });
    logSeed(log, told, status);
    const isLasting = status.state === 'misconfigured' || (status.state === 'failed' && forMs >= LASTING_MS);
    const isNews = told.state !== status.state || told.conditions.length !== status.conditions.length;
    if (isNews || (isLasting && !wasLasting)) {
      const level = isLasting ? 'error' : status.state === 'failed' ? 'warning' : 'info';
      const [worst] = status.conditions;
      log[level](headline(status), { evidence: worst?.evidence, fix: worst?.endedBy });
    }
    wasLasting = isLasting;
    told = status;
  };
}

function logSeed(log: Log, before: Status, after: Status): void {
  for (const item of after.seed) {
    const old = before.seed.find((entry) => entry.item === item.item && entry.source === item.source);
    if (old?.at === item.at && old.outcome === item.outcome) continue;
    log[item.outcome === 'refused' ? 'warning' : 'info'](`${item.outcome} ${item.item}`, {
      from: item.source,
      reason: item.reason,
    });
  }
}

/** What the commands of operators make of the record. Pure. All throw AgentError `upgrade.not-now`. */
import { AgentError } from '../../base/errors.ts';
import { LARGEST_BATCH, MOST_SKIPPED, titleOf, type Upgrade } from './record.ts';

type Start = Omit<Upgrade, 'version' | 'state' | 'draining' | 'restarting'>;

/** The same bundle again changes nothing: it only brings a supplier. */
export function started(before: Upgrade | undefined, start: Start): Upgrade {
  if (before !== undefined && continues(before, start.bundle)) return { ...before, source: start.source };
  needEnded(before);
  return { ...start, version: 1, state: 'running', draining: [], restarting: [] };
}

export function defaultBatch(nodes: number): number {
  return Math.min(LARGEST_BATCH, Math.ceil(nodes / 10));
}

export function continues({ state, back, bundle }: Upgrade, given: string): boolean {
  return (state === 'running' || state === 'paused') && !back && bundle === given;
}

export function needEnded(before: Upgrade | undefined): void {
  if (before === undefined) return;
  if (before.state === 'running' || before.state === 'paused')
    throw notNow(
      `the ${titleOf(before)} is still ${before.state}`,
      'let it finish, or run node-agent upgrade cancel',
    );
  needVerdicts(before);
}

export function paused(before: Upgrade): Upgrade {
  if (before.state !== 'running' && before.state !== 'paused') throw hasEnded(before);
  return { ...before, state: 'paused', draining: [] };
}

/** @param nodes skipped ones that take part again */
export function resumed({ reason: _, ...before }: Upgrade, nodes: readonly string[], run: string): Upgrade {
  if (before.state === 'cancelled') throw hasEnded(before);
  if (before.state === 'stopped') needVerdicts(before);
  // A skipped node may have failed in this run.
  const retries = before.state === 'stopped' || (nodes.length > 0 && before.restarting.length === 0);
  const skipped = before.skipped.filter((id) => !nodes.includes(id));
  return { ...before, state: 'running', skipped, run: retries ? run : before.run };
}

export function withSkipped(before: Upgrade, nodes: readonly string[]): Upgrade {
  const skipped = [...new Set([...before.skipped, ...nodes])];
  if (skipped.length > MOST_SKIPPED)
    throw notNow(`at most ${MOST_SKIPPED} nodes can be skipped`, 'run node-agent upgrade pause instead');
  return { ...before, skipped, draining: before.draining.filter((id) => !nodes.includes(id)) };
}

export function cancelled({ reason: _, ...before }: Upgrade): Upgrade {
  return { ...before, state: 'cancelled', draining: [] };
}

export function rolledBack({ reason: _, proven: __, ...before }: Upgrade, run: string): Upgrade {
  if (before.back && before.state !== 'cancelled')
    throw notNow(
      `the ${titleOf(before)} is already ${before.state}`,
      'for another image, run clusteros-build rollout upgrade BUNDLE',
    );
  needVerdicts(before);
  return { ...before, run, back: true, state: 'running', draining: [], skipped: [] };
}

export function notNow(message: string, fix: string): AgentError {
  return new AgentError({ code: 'upgrade.not-now', exit: 'notDone', message, fix });
}

function needVerdicts(before: Upgrade): void {
  if (before.restarting.length === 0) return;
  const pause = before.state === 'running' ? 'run node-agent upgrade pause, and ' : '';
  throw notNow(
    `a node is still restarting for the ${titleOf(before)}`,
    `${pause}wait until node-agent upgrade status shows it back; if it stays away, run node-agent upgrade skip NODE`,
  );
}

function hasEnded(before: Upgrade): AgentError {
  return notNow(`the ${titleOf(before)} is ${before.state}`, 'see node-agent upgrade status');
}

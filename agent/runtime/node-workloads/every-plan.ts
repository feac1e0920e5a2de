import { AgentError } from '../../base/errors.ts';
import type { FoundCondition } from '../../cluster/engine/controller.ts';
import type { NodeWorkloadState } from '../../cluster/engine/resources.ts';
import { failed, mayTry, NO_FAILURES, pauseOf, type RestartState } from '../../cluster/engine/restart.ts';
import type { UnitState } from '../../cluster/engine/units.ts';
import { mayPlace } from '../contract/placement.ts';
import { fits } from '../contract/versions.ts';
import type { NodeUnit, NodeWorkload, Obstacle } from '../contract/workload.ts';
import type { ClusterFacts } from '../roles/cluster-facts.ts';
import { isAmong } from './spread.ts';

/** What to do with a workload on this node: run it, leave running programs as they are, or stop it. */
type Place = { readonly act: 'run' } | ({ readonly act: 'leave' | 'end' } & Obstacle);

const UNREADABLE: Obstacle = {
  reason: "cannot read this node's identity or settings",
  endedBy: 'run node-agent status to see why',
};

/**
 * Only settings, labels and the choice of nodes stop a workload, since jobs may depend on it: without a quorum, a mesh
 * or the right versions nothing new starts, and running programs continue. A node that leaves or was evicted stops all
 * of them. Pure.
 *
 * @param clusterFacts absent without an identity or settings
 */
export function placeOf(
  { name, needs }: Pick<NodeWorkload, 'name' | 'needs'>,
  clusterFacts: ClusterFacts | undefined,
): Place {
  if (clusterFacts === undefined) return { act: 'leave', ...UNREADABLE };
  const settings = clusterFacts.workloads[name];
  // The labels are known once the registry was read, the switch at once.
  if (clusterFacts.may !== true && settings.enabled) return { act: 'leave', ...clusterFacts.may };
  const placed = mayPlace(name, settings, clusterFacts.labels);
  if (placed !== true) return { act: 'end', ...placed };
  const among = isAmong({ name, ...settings }, clusterFacts);
  if (among !== true) return { act: 'end', ...among };
  const fit = fits(needs, clusterFacts.versions, clusterFacts.voterVersions);
  if (fit === true) return { act: 'run' };
  return { act: 'leave', reason: fit, endedBy: 'install the same image as on the other nodes' };
}

const LINES_SHOWN = 8;

/** What is remembered of a unit from pass to pass. */
export interface Watched {
  /** It was started and has not been seen to end. */
  readonly up: boolean;
  readonly restarts: RestartState;
  /** The last end, or why it could not be started. */
  readonly fault?: Fault | undefined;
}

interface Fault {
  readonly reason: string;
  readonly evidence?: string | undefined;
  /** The program is not installed: no failure, and only an operator can change it. */
  readonly missing?: Obstacle | undefined;
}

export const NEVER_SEEN: Watched = { up: false, restarts: NO_FAILURES };

/** The current state of a unit; one that exited without a stop has failed, whatever its exit code. Pure. */
export function watched(before: Watched, name: string, seen: UnitState, nowMs: number): Watched {
  if (seen.state === 'running') return { ...before, up: true };
  if (!before.up) return before;
  const { code, signal } = seen.exit ?? {};
  const how =
    signal === undefined
      ? code === undefined
        ? 'ended'
        : `exited with code ${code}`
      : `was killed by ${signal}`;
  return {
    up: false,
    restarts: failed(before.restarts, nowMs),
    fault: { reason: `${name} ${how}`, evidence: seen.lastLines.slice(-LINES_SHOWN).join('\n') || undefined },
  };
}

/** After a start that did not succeed. Pure. */
export function notStarted(before: Watched, name: string, error: unknown, nowMs: number): Watched {
  const restarts = failed(before.restarts, nowMs);
  if (!(error instanceof AgentError))
    return { up: false, restarts, fault: { reason: `${name}: ${String(error)}` } };
  const { code, message: reason, evidence, fix = 'see journalctl -u node-agent' } = error;
  const missing = code === 'unit.missing-program' ? { reason, endedBy: fix } : undefined;
  return { up: false, restarts, fault: { reason, evidence, missing } };
}

interface Changes {
  /** In this order. */
  readonly stop: readonly NodeUnit['name'][];
  readonly start: readonly NodeUnit[];
}

/**
 * The changes from the current to the wanted units. A unit that must wait before its next try delays those after it,
 * which may need it; running ones continue. Pure.
 *
 * @param known those that were started, in that order
 */
export function changesOf(
  wanted: readonly NodeUnit[],
  known: readonly NodeUnit['name'][],
  seen: ReadonlyMap<string, Pick<UnitState, 'state' | 'configDigest'>>,
  watches: ReadonlyMap<string, Watched>,
  nowMs: number,
): Changes {
  const runs = (name: string) => seen.get(name)?.state === 'running';
  const isAsWanted = (unit: NodeUnit) =>
    runs(unit.name) && seen.get(unit.name)?.configDigest === unit.configDigest;
  const start = wanted.filter((unit) => !isAsWanted(unit));
  const held = start.findIndex(({ name, configDigest }) => {
    const { configDigest: failedWith = configDigest } = seen.get(name) ?? {};
    const rests = !mayTry(watches.get(name)?.restarts ?? NO_FAILURES, nowMs);
    // Another configuration may be the remedy: it is tried at once.
    return !runs(name) && rests && failedWith === configDigest;
  });
  const now = held < 0 ? start : start.slice(0, held);
  const gone = known.filter((name) => !wanted.some((unit) => unit.name === name));
  const order = [...wanted.map(({ name }) => name), ...gone].reverse();
  return {
    stop: order.filter(
      (name) => runs(name) && (gone.includes(name) || now.some((unit) => unit.name === name)),
    ),
    start: now,
  };
}

/**
 * How long an exit is shown after the restart: longer than until the next look, so that a program that keeps crashing
 * does not appear healthy in between.
 */
const SHOWN_MS = 5_000;

/**
 * Ms until the unit may be restarted, or its last exit need not be shown any more; undefined when it is healthy.
 * Pure.
 */
export function attentionMs({ up, restarts, fault }: Watched, nowMs: number): number | undefined {
  if (fault === undefined) return undefined;
  const left = restarts.lastFailureMs + pauseOf(restarts) + (up ? SHOWN_MS : 0) - nowMs;
  return up && left <= 0 ? undefined : Math.max(0, left);
}

/** What one pass made of one workload. */
export interface Passed extends Omit<NodeWorkloadState, 'name' | 'sinceMs'> {
  readonly conditions?: readonly FoundCondition[];
}

const TRIED_AGAIN = "see journalctl -u 'clusteros-node-*'; it restarts automatically, with backoff";

/**
 * How a workload is by its programs. Pure.
 *
 * @param own those that were started, in order
 * @param obstacle what it waits for
 */
export function stateFrom(
  workload: string,
  own: readonly Watched[],
  obstacle: Obstacle | undefined,
  nowMs: number,
): Passed {
  const broken = own.find((it) => it.fault?.missing === undefined && attentionMs(it, nowMs) !== undefined);
  const conditions = broken?.fault === undefined ? [] : [faultCondition(workload, broken.fault, broken.up)];
  if (obstacle !== undefined) {
    const goesOn = own.some(({ up }) => up) ? '; running programs continue' : '';
    return { state: 'waiting', ...obstacle, reason: `${obstacle.reason}${goesOn}`, conditions };
  }
  const down = own.find(({ up }) => !up);
  if (down === undefined) return { state: 'running', conditions };
  const { missing, reason = `${workload} has not been started yet` } = down.fault ?? {};
  if (missing !== undefined) return { state: 'waiting', ...missing, conditions };
  return { state: 'failed', reason, endedBy: TRIED_AGAIN, conditions };
}

/** For a workload whose pass threw: its programs are as they were. Pure. */
export function unexpected(workload: string, error: unknown): Passed {
  const known = error instanceof AgentError ? error : undefined;
  const reason = known?.message ?? String(error);
  const condition = faultCondition(workload, { reason, evidence: known?.evidence });
  return { state: 'failed', reason, endedBy: known?.fix ?? condition.endedBy, conditions: [condition] };
}

function faultCondition(workload: string, { reason, evidence }: Fault, runsAgain = false): FoundCondition {
  return {
    code: `workload.${workload}.failed`,
    state: 'failed',
    summary: `${workload} ${runsAgain ? 'was just restarted' : 'is failing on this node'}: ${reason}`,
    evidence,
    endedBy: TRIED_AGAIN,
  };
}

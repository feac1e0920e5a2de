import { clock } from '../../base/host.ts';
import type { Log } from '../../base/log.ts';
import type { Paths } from '../../base/paths.ts';
import type { Controller, View } from '../../cluster/engine/controller.ts';
import type { NodeWorkloadState } from '../../cluster/engine/resources.ts';
import { restFor } from '../../cluster/engine/rest.ts';
import { selfIn } from '../../cluster/engine/self.ts';
import { createTurns } from '../../cluster/engine/serial-queue.ts';
import type { Units } from '../../cluster/engine/units.ts';
import { keyInForce } from '../../node/identity/key-uses.ts';
import type { NodeContext, NodeWorkload } from '../contract/workload.ts';
import { createAges } from '../roles/ages.ts';
import { clusterFactsOf } from '../roles/cluster-facts.ts';
import { attentionMs, type Passed, unexpected } from './every-plan.ts';
import { createNodeUnits, type NodeUnits } from './node-units.ts';
import { endWorkload, passWorkload } from './pass.ts';
import { loadStarted, type Started } from './started.ts';

interface EveryDeps {
  readonly units: Units;
  /** How this program starts itself: absolute path first. */
  readonly selfArgv: readonly [string, ...string[]];
  readonly paths: Paths;
  readonly log: Log;
  readonly ask: NodeContext['ask'];
  readonly keep: NodeContext['keep'];
  readonly workloads: readonly NodeWorkload[];
  /** See `ServiceHooks.holdsBack`. */
  readonly holdsBack?: () => boolean;
  readonly nowMs?: () => number;
}

interface EveryController extends Controller {
  /** Stop all of them, the last one first, and start none until `resume`: before a node leaves, or must not take part. */
  stopAll(reason: string): Promise<void>;
  /** Have the workloads move away what others need, before a node leaves. Never fails. */
  leave(signal: AbortSignal): Promise<void>;
  /** See `NodeWorkload.drain`. @returns what still runs here */
  drain(signal: AbortSignal): Promise<readonly string[]>;
  isDraining(): boolean;
  /** The node stays after all. */
  resume(): void;
}

/** How long an ended program may go unnoticed; `NodeWorkload.tend` is called as often. */
const LOOK_MS = 3_000;
const SOON_MS = 50;
/** A machine that is still on this long after the last `drain` takes work again. */
const DRAIN_MS = 120_000;
/** Programs with jobs take their time to stop. */
const PASS_MS = 180_000;

/** Runs the workloads of every node. They do not depend on the agent: its end stops nothing. */
export function createEvery(deps: EveryDeps): EveryController {
  const { workloads, nowMs = clock.monotonicMs } = deps;
  const ages = createAges<NodeWorkloadState>(({ name }) => name);
  let held: string | undefined;
  let known: { readonly started: Started; readonly programs: NodeUnits } | undefined;
  const pauseAfter = createPace(nowMs);
  let lastView: View | undefined;
  let drainedMs = Number.NEGATIVE_INFINITY;
  const isDraining = () => nowMs() - drainedMs < DRAIN_MS || deps.holdsBack?.() === true;
  const contextNow = () => lastView && contextOf(deps, lastView, isDraining);
  // A pass and an order to stop everything must not meddle with the same units.
  const turns = createTurns();

  async function load() {
    if (known !== undefined) return known;
    const started = await loadStarted(deps.paths);
    const programs = createNodeUnits({ ...deps, started, nowMs, mayStart: () => held === undefined });
    known = { started, programs };
    return known;
  }

  /** All that were started, also by an agent that had other workloads; but for those that stay. */
  async function endAllBut(stays: (workload: string) => boolean): Promise<void> {
    const { started, programs } = await load();
    for (const name of [...started.workloads()].reverse()) {
      const known = workloads.find((it) => it.name === name);
      if (!stays(name)) await endWorkload(programs, deps.paths, known ?? { name });
    }
  }

  async function passAll(view: View, signal: AbortSignal) {
    await endAllBut((name) => workloads.some((it) => it.name === name));
    const { programs } = await load();
    const inputs = { programs, paths: deps.paths, clusterFacts: clusterFactsOf(view, undefined), nowMs };
    const pass = async (workload: NodeWorkload): Promise<Passed> =>
      held === undefined
        ? passWorkload(workload, { ...inputs, context: contextNow() }, signal)
        : { state: 'unwanted', reason: held, endedBy: 'run node-agent join ADDRESS' };
    const passed: (Passed & { readonly name: string })[] = [];
    for (const workload of workloads) {
      const { name } = workload;
      // One that fails keeps no other from its turn.
      const result = await pass(workload).catch((error: unknown) => {
        if (signal.aborted) throw error;
        return unexpected(name, error);
      });
      passed.push({ name, ...result });
    }
    return passed;
  }

  return {
    name: 'workloads',
    inputs: ['facts', 'clusterKey', 'consensus', 'registry', 'userdb', 'mesh', 'ownCard'],
    outputs: ['workloads'],
    timeoutMs: PASS_MS,
    reconcile: (view, signal) =>
      turns.exclusive(async () => {
        lastView = view;
        const passed = await passAll(view, signal);
        const nextMs = pauseAfter(passed);
        const { programs } = await load();
        const dueMs = workloads
          .flatMap(({ name }) => programs.of(name))
          .flatMap((it) => attentionMs(it, nowMs()) ?? []);
        return {
          outputs: {
            workloads: ages(
              passed.map(({ conditions: _, ...state }) => state),
              nowMs(),
            ),
          },
          conditions: passed.flatMap(({ conditions = [] }) => conditions),
          againMs: Math.max(SOON_MS, Math.min(nextMs, ...dueMs)),
          restMs: Math.max(SOON_MS, restFor(view.get('registry')?.nodes.length ?? 0)),
        };
      }),
    isDraining,
    async drain(signal) {
      drainedMs = nowMs();
      const context = contextNow();
      if (context === undefined) return [];
      const running = (await load()).started.workloads();
      const asked = workloads.filter(({ name }) => running.includes(name));
      return (await Promise.all(asked.map(({ drain }) => drain?.(context, signal) ?? []))).flat();
    },
    leave: (signal) => leaveAll(workloads, contextNow(), deps.log, signal),
    stopAll(reason) {
      held = reason;
      return turns.exclusive(() => endAllBut(() => false));
    },
    resume() {
      held = undefined;
    },
  };
}

/**
 * One workload may wait for another, which it sees in the next pass; and what has just started serves soon. So the looks
 * are close after a change, and grow apart while a workload waits.
 *
 * @returns ms until the next look
 */
function createPace(
  nowMs: () => number,
): (passed: readonly Pick<NodeWorkloadState, 'name' | 'state'>[]) => number {
  let before = { states: '', sinceMs: 0 };
  return (passed) => {
    const states = passed.map(({ name, state }) => `${name} ${state}`).join();
    if (states !== before.states) before = { states, sinceMs: nowMs() };
    else if (!passed.some(({ state }) => state === 'waiting')) return LOOK_MS;
    return Math.min(LOOK_MS, Math.ceil((nowMs() - before.sinceMs) / 2));
  };
}

function contextOf(deps: EveryDeps, view: View, isDraining: () => boolean): NodeContext | undefined {
  const me = selfIn(view)?.identity.id;
  const address = view.get('mesh')?.address;
  const settings = view.get('facts')?.settings.settings;
  if (me === undefined || settings === undefined || address === undefined) return undefined;
  return {
    me,
    address,
    settings,
    selfArgv: deps.selfArgv,
    paths: deps.paths,
    view,
    isDraining,
    clusterKey: () => {
      const key = view.get('clusterKey');
      return key && keyInForce(key);
    },
    lastLines: async (unit) => (await deps.units.observe(unit, 'lines')).lastLines,
    ask: deps.ask,
    keep: deps.keep,
    signal: deps.units.signal,
  };
}

async function leaveAll(
  workloads: readonly NodeWorkload[],
  context: NodeContext | undefined,
  log: Log,
  signal: AbortSignal,
): Promise<void> {
  if (context === undefined) return;
  for (const { name, leave } of workloads) {
    await leave?.(context, signal).catch((error: unknown) => {
      log.warning('leaving anyway', { workload: name, reason: String(error) });
    });
  }
}

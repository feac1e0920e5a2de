import { isDeepStrictEqual } from 'node:util';
import { slackOf } from '../../base/config/steps.ts';
import { AgentError } from '../../base/errors.ts';
import { clock } from '../../base/host.ts';
import type { Log } from '../../base/log.ts';
import { conditionOf, type FoundCondition } from '../../node/status/status.ts';
import { type Bell, createBell } from './bell.ts';
import type { Resources } from './resources.ts';
import { DEFAULT_POLICY, failed, mayTry, NO_FAILURES, pauseOf } from './restart.ts';
import type { Store } from './store.ts';

export type { FoundCondition };

export interface Outcome {
  /** The current values of the controller's outputs. The engine removes an omitted one. */
  readonly outputs?: Partial<Resources>;
  /** Current problems, in the operator's words. They replace those of the last pass. */
  readonly conditions?: readonly FoundCondition[];
  /** Come again after this many ms, even if no input changes. */
  readonly againMs?: number;
  /** Changed inputs wait this many ms, so that many changes are one pass; a nudge and urgent inputs do not. 0 when absent. */
  readonly restMs?: number;
}

/**
 * A part of the agent: reads some resources, changes the system accordingly, and writes others. It runs when an input
 * changed, after `againMs`, and after a failure with backoff; never twice at once. After a failed pass its
 * outputs stay; while the node is halted it has none.
 */
export interface Controller {
  readonly name: string;
  readonly inputs: readonly (keyof Resources)[];
  readonly outputs: readonly (keyof Resources)[];
  /** The inputs for which {@link Outcome.restMs} does not count. */
  readonly urgent?: readonly (keyof Resources)[];
  /** What is urgent in the other inputs, as text: the rest ends when it differs. Called for each change, so it is cheap. */
  urgentIn?(view: Pick<View, 'get'>): string;
  /** All that a pass reads of its inputs. A change that leaves these values equal causes no pass. */
  reads?(view: Pick<View, 'get'>): readonly unknown[];
  /** Called once, with a function that reports a change that is no resource. It waits for the rest, as inputs do. */
  subscribe?(changed: () => void): void;
  /** @param signal aborts when the agent stops or the pass takes more than `timeoutMs` */
  reconcile(view: View, signal: AbortSignal): Promise<Outcome>;
  /** When the agent stops in order, after the last pass or its time. Engines (Serf, etcd, the mesh) keep running. */
  close?(): Promise<void>;
  /** For one pass; 60 s when absent. */
  readonly timeoutMs?: number;
  /** For an aborted pass to end, before the process is ended; 60 s when absent. */
  readonly abortedMs?: number;
  /** Runs while the node is halted: needed to see when the halt can end. */
  readonly whileHalted?: boolean;
}

interface EngineInputs {
  readonly controllers: readonly Controller[];
  readonly store: Store<Resources>;
  readonly log: Log;
  readonly stop: AbortSignal;
  /** The node must not participate (it left, is reset, or is a clone): most controllers then do nothing. */
  readonly halted: () => boolean;
  /** End the process: a pass ignores its abort, and the next one must not run beside it. */
  readonly giveUp: (reason: string) => void;
  /** {@link Engine.conditions} has changed, or a halt has begun or ended. */
  readonly onConditions?: () => void;
}

/** Why the controllers stop although the process goes on, with new ones. */
export const AGAIN = 'again';

const HALTED_MS = 1_000;
/** For a halt that neither a pass nor {@link Engine.checkHalt} has shown. */
const UNTOLD_HALT_MS = 5_000;
const PASS_MS = 60_000;
/** What a pass has begun has limits of its own, which are over by then. */
const ABORTED_MS = 60_000;
/** For a pass under way when the process ends. What it leaves undone is done after the next start, as after a crash. */
const LAST_MS = 1_000;

/** The inputs as they are now. */
export interface View {
  get<K extends keyof Resources>(name: K): Resources[K] | undefined;
  /** Ask for another pass soon: something changed that is no resource. */
  readonly nudge: () => void;
}

export interface Engine {
  /** All conditions of all controllers, in the controllers' order. */
  conditions(): readonly FoundCondition[];
  /** Something other than a pass may have begun or ended a halt. */
  checkHalt(): void;
  /** Settles when all controllers have ended after the signal. */
  readonly done: Promise<void>;
}

/**
 * Run all controllers until the signal.
 *
 * @throws Error when two controllers have one output
 */
export function runControllers(inputs: EngineInputs): Engine {
  const { controllers, store, halted, stop, onConditions } = inputs;
  const writers = new Map<keyof Resources, string>();
  for (const { name, outputs } of controllers) {
    for (const output of outputs) {
      const other = writers.get(output);
      if (other !== undefined) throw new Error(`${name} and ${other} both write ${output}`);
      writers.set(output, name);
    }
  }
  const conditions = new Map<string, readonly FoundCondition[]>();
  const rests = ({ whileHalted }: Controller) => whileHalted !== true && halted();
  const bells = new Map(controllers.map((controller) => [controller, createBell(stop)]));
  let wasHalted = false;
  // At once, also while a pass of before is under way or a controller waits for its next one.
  const checkHalt = () => {
    if (halted() === wasHalted) return;
    wasHalted = !wasHalted;
    for (const controller of controllers.filter(rests)) {
      conditions.delete(controller.name);
      for (const output of controller.outputs) store.remove(output);
    }
    for (const bell of bells.values()) bell.ring();
    onConditions?.();
  };
  const passed = (name: string, found: readonly FoundCondition[]) => {
    const before = conditions.get(name) ?? [];
    conditions.set(name, found);
    if (found.length + before.length > 0 && !isDeepStrictEqual(before, found)) onConditions?.();
    checkHalt();
  };
  const loops = [...bells].map(([controller, bell]) =>
    loop(
      controller,
      inputs,
      bell,
      () => rests(controller),
      (found) => passed(controller.name, found),
    ),
  );
  const stopLooking = clock.aboutEvery(UNTOLD_HALT_MS, checkHalt);
  return {
    conditions: () => controllers.flatMap(({ name }) => conditions.get(name) ?? []),
    checkHalt,
    done: Promise.all(loops).then(stopLooking),
  };
}

async function loop(
  controller: Controller,
  { store, log, stop, giveUp }: EngineInputs,
  bell: Bell,
  rests: () => boolean,
  found: (conditions: readonly FoundCondition[]) => void,
): Promise<void> {
  const view: View = {
    get: (name) => store.get(name),
    nudge: bell.ring,
  };
  /** As of the start of the last pass, or of the last change since. */
  let read: readonly unknown[] | undefined;
  const ifRead = (call: () => void) => () => {
    const before = read;
    read = controller.reads?.(view);
    if (read === undefined || !isDeepStrictEqual(read, before)) call();
  };
  let urgency = controller.urgentIn?.(view);
  const changed = () => {
    const before = urgency;
    urgency = controller.urgentIn?.(view);
    if (urgency === before) bell.change();
    else bell.ring();
  };
  const { inputs, urgent = [] } = controller;
  const unwatch = store.watch(
    inputs.filter((name) => !urgent.includes(name)),
    ifRead(changed),
  );
  const unwatchUrgent = store.watch(urgent, ifRead(bell.ring));
  controller.subscribe?.(bell.change);
  const limited = createLimit(controller, view, stop, giveUp);
  let restart = NO_FAILURES;
  let lastFailure = '';
  const tell = (error: unknown) => {
    const condition = failureOf(controller.name, error);
    found([condition]);
    if (lastFailure !== condition.summary) {
      log.warning(`${controller.name}: ${condition.summary}`, {
        evidence: condition.evidence,
        fix: condition.endedBy,
      });
    }
    lastFailure = condition.summary;
  };
  while (!stop.aborted) {
    if (rests()) {
      await clock.pause(HALTED_MS, stop);
      continue;
    }
    bell.reset();
    read ??= controller.reads?.(view);
    let againMs: number | undefined;
    let restMs = 0;
    try {
      const outcome = await limited(tell);
      if (rests()) continue;
      for (const output of controller.outputs) {
        const value = outcome.outputs?.[output];
        if (value === undefined) store.remove(output);
        else store.set(output, value as never);
      }
      found(outcome.conditions ?? []);
      ({ againMs, restMs = 0 } = outcome);
      lastFailure = '';
      if (mayTry(restart, clock.monotonicMs() - DEFAULT_POLICY.forgiveMs)) restart = NO_FAILURES;
    } catch (error) {
      if (stop.aborted) break;
      if (rests()) continue;
      restart = failed(restart, clock.monotonicMs());
      againMs = pauseOf(restart);
      tell(error);
      await clock.pause(againMs, stop);
      continue;
    }
    await bell.wait(againMs, restMs);
  }
  unwatch();
  unwatchUrgent();
  await controller.close?.();
}

/**
 * @returns runs one pass to its end: a pass that takes too long is aborted, `late` is called at once, and its end is awaited.
 *   It throws when the pass took too long, whatever came of it; also when the process ends and the pass does not.
 */
function createLimit(
  controller: Controller,
  view: View,
  stop: AbortSignal,
  giveUp: (reason: string) => void,
) {
  const { name, timeoutMs = PASS_MS, abortedMs = ABORTED_MS } = controller;
  let onStop: (() => void) | undefined;
  stop.addEventListener('abort', () => onStop?.(), { once: true });
  return async (late: (error: Error) => void): Promise<Outcome> => {
    const limit = new AbortController();
    const pass = Promise.withResolvers<Outcome>();
    onStop = () => {
      limit.abort(stop.reason);
      if (stop.reason !== AGAIN) clock.after(LAST_MS, () => pass.reject(new Error(`${name} did not stop`)));
    };
    let tooLong: Error | undefined;
    let cancel = clock.after(timeoutMs, () => {
      tooLong = new Error(`not finished after ${timeoutMs / 1000} s`);
      limit.abort(tooLong);
      late(tooLong);
      // A new agent would only add to the load of a slow machine.
      const patienceMs = abortedMs * slackOf(view.get('timers'));
      cancel = clock.after(patienceMs, () =>
        giveUp(
          `${name} was aborted after ${timeoutMs / 1000} s and is still running ${patienceMs / 1000} s later`,
        ),
      );
    });
    try {
      controller.reconcile(view, limit.signal).then(pass.resolve, pass.reject);
      const outcome = await pass.promise;
      if (tooLong === undefined) return outcome;
    } catch (error) {
      if (tooLong === undefined) throw error;
    } finally {
      cancel();
      onStop = undefined;
    }
    throw tooLong;
  };
}

function failureOf(name: string, error: unknown): FoundCondition {
  if (error instanceof AgentError) return conditionOf(error);
  return {
    code: `${name}.failed`,
    state: 'failed',
    summary: `${name} failed: ${error instanceof Error ? error.message : String(error)}`,
    endedBy: 'see journalctl -u node-agent; the agent retries automatically',
  };
}

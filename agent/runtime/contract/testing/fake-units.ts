import type { UnitName, UnitSpec, UnitState, Units } from '../../../cluster/engine/units.ts';

interface FakeUnits extends Units {
  /** What was started and stopped, in order: `+node-a`, `-node-a`. */
  readonly done: string[];
  /** It ends although nobody stopped it. */
  crash(name: UnitName, lastLines?: readonly string[]): void;
  /** Every start of it throws this until it is undefined. */
  refuse(name: UnitName, error: Error | undefined): void;
}

/** Programs that are only remembered. They outlive the controller that started them, as real ones do. */
export function fakeUnits(): FakeUnits {
  const states = new Map<UnitName, UnitState>();
  const refusals = new Map<UnitName, Error>();
  const done: string[] = [];
  return {
    done,
    async start({ name, configDigest }: UnitSpec) {
      const error = refusals.get(name);
      if (error !== undefined) throw error;
      done.push(`+${name}`);
      states.set(name, { state: 'running', configDigest, lastLines: [] });
    },
    async stop(name) {
      if (states.get(name)?.state === 'running') done.push(`-${name}`);
      states.set(name, { state: 'stopped', exit: { signal: 'SIGTERM' }, lastLines: [] });
    },
    observe: async (name) => states.get(name) ?? { state: 'stopped', lastLines: [] },
    signal: async (name) => states.get(name)?.state === 'running',
    crash(name, lastLines = []) {
      states.set(name, { ...states.get(name), state: 'failed', exit: { code: 3 }, lastLines });
    },
    refuse(name, error) {
      if (error === undefined) refusals.delete(name);
      else refusals.set(name, error);
    },
  };
}

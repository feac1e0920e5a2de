/** Stand-in for systemd: etcd, slurmctld and slurmd are real child processes, and all other units are only noted. */
import { childUnits } from '../../../../agent/cluster/engine/child-units.ts';
import type { UnitName, UnitSpec, Units } from '../../../../agent/cluster/engine/units.ts';
import type { Machine } from '../machine.ts';
import { controllerUnit, slurmdUnit } from './slurm.ts';

interface PoweredUnits extends Units {
  /** Kills every program. None starts afterwards. */
  cutPower(): Promise<void>;
}

export function createUnits(machine: Machine): PoweredUnits {
  const children = childUnits(machine.paths.run, {});
  const real: Partial<Record<UnitName, (spec: UnitSpec) => UnitSpec>> = {
    etcd: (spec) => spec,
    'role-slurm-controller': (spec) => controllerUnit(spec, machine),
    'node-slurm': (spec) => slurmdUnit(spec, machine),
  };
  const noted = new Map<UnitName, string>();
  const starts = new Set<Promise<void>>();
  let isOff = false;
  return {
    async start(spec) {
      if (isOff) return;
      const adapted = real[spec.name]?.(spec);
      if (adapted === undefined) return void noted.set(spec.name, spec.configDigest);
      const start = children.start(adapted);
      starts.add(start);
      await start.finally(() => starts.delete(start));
    },
    async stop(name, timeoutMs) {
      if (isOff) return;
      if (name in real) await children.stop(name, timeoutMs);
      noted.delete(name);
    },
    async observe(name, more) {
      if (name in real) return children.observe(name, more);
      return { state: noted.has(name) ? 'running' : 'stopped', configDigest: noted.get(name), lastLines: [] };
    },
    signal: async (name, signal) => (name in real ? children.signal(name, signal) : noted.has(name)),
    async cutPower() {
      isOff = true;
      await Promise.allSettled(starts);
      for (const name of Object.keys(real)) {
        const { state, pid } = await children.observe(name as UnitName);
        if (state === 'running' && pid !== undefined) process.kill(pid, 'SIGKILL');
      }
    },
  };
}

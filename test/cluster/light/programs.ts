/** The processor time of the real programs in the rig, also of those that have ended since. See proc_pid_stat(5). */
import { readdirSync, readFileSync } from 'node:fs';
import { clock } from '../../../agent/base/host.ts';

const WATCHED = /^(etcd|slurmctld)/;
const TICK_MS = 10;
const LOOK_MS = 500;

/** @returns a function that gives ms by `etcd n0007` or `slurmctld n0003` */
export function watchPrograms(): () => Map<string, number> {
  const ignored = new Set<string>();
  const seen = new Map<string, { readonly name: string; readonly ms: number }>();
  const look = () => {
    for (const pid of readdirSync('/proc').filter((it) => /^\d/.test(it) && !ignored.has(it))) {
      const [, program = '', rest = ''] = /\((.*)\) (.*)/.exec(read(pid, 'stat')) ?? [];
      const [kind] = WATCHED.exec(program) ?? [];
      // A child has the name of its parent until it starts its program.
      if (program === 'slurmd') ignored.add(pid);
      if (kind === undefined) continue;
      const name = seen.get(pid)?.name ?? `${kind} ${/\/(n\d+)\//.exec(read(pid, 'cmdline'))?.[1]}`;
      const [user, system] = rest.split(' ').slice(11, 13);
      seen.set(pid, { name, ms: (Number(user) + Number(system)) * TICK_MS });
    }
  };
  clock.every(LOOK_MS, look);
  return () => {
    look();
    const sums = new Map<string, number>();
    for (const { name, ms } of seen.values()) sums.set(name, (sums.get(name) ?? 0) + ms);
    return sums;
  };
}

function read(pid: string, file: string): string {
  try {
    return readFileSync(`/proc/${pid}/${file}`, 'utf8');
  } catch {
    // It has ended.
    return '';
  }
}

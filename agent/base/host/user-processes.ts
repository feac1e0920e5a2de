import { ofEveryProcess, ofProcesses } from './command-lines.ts';

export interface UserProcess {
  readonly pid: number;
  readonly parent: number;
  /** Of its program, up to 15 characters. */
  readonly name: string;
  /** The real user. */
  readonly user: number;
}

/**
 * Every process and its user, by proc_pid_status(5). Those of root's containers are left out: the same id is another user
 * there. They have a second number, their own in the container. So have those in a container that a user has started,
 * but that one needs a user namespace of its own; see user_namespaces(7).
 */
export async function userProcesses(): Promise<readonly UserProcess[]> {
  const statuses = await ofEveryProcess('status');
  const nested = [...statuses].filter(([, status]) => /^NSpid:\s+\d+\s+\d/m.test(status)).map(([pid]) => pid);
  const maps = await ofProcesses(['self', ...nested], 'uid_map');
  return [...statuses].flatMap(([pid, status]) => {
    const user = /^Uid:\s+(\d+)/m.exec(status)?.[1];
    if (user === undefined || maps.get(pid) === maps.get('self')) return [];
    const name = /^Name:\s+(.*)/m.exec(status)?.[1] ?? '';
    return [
      { pid: Number(pid), parent: Number(/^PPid:\s+(\d+)/m.exec(status)?.[1]), name, user: Number(user) },
    ];
  });
}

import { ofEveryProcess } from './command-lines.ts';

export interface UserProcess {
  readonly pid: number;
  readonly parent: number;
  /** Of its program, up to 15 characters. */
  readonly name: string;
  /** The real user. */
  readonly user: number;
}

/**
 * Every process and its user, by proc_pid_status(5). Those of containers are left out: the same id is another user
 * there. They have a second number, their own in the container.
 */
export async function userProcesses(): Promise<readonly UserProcess[]> {
  return [...(await ofEveryProcess('status')).values()].flatMap((status) => {
    const user = /^Uid:\s+(\d+)/m.exec(status)?.[1];
    const pid = /^NSpid:\s+(\d+)$/m.exec(status)?.[1];
    if (user === undefined || pid === undefined) return [];
    const name = /^Name:\s+(.*)/m.exec(status)?.[1] ?? '';
    return [
      { pid: Number(pid), parent: Number(/^PPid:\s+(\d+)/m.exec(status)?.[1]), name, user: Number(user) },
    ];
  });
}

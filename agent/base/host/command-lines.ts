import { readdir, readFile } from 'node:fs/promises';

interface CommandLine {
  /** Its words separated by blanks; proc_pid_cmdline(5). */
  readonly line: string;
  /** That of its parent. */
  readonly parent: string;
}

/** Every process that is alive, without the kernel's own. */
export async function commandLines(): Promise<readonly CommandLine[]> {
  const [lines, stats] = await Promise.all([ofEveryProcess('cmdline'), ofEveryProcess('stat')]);
  const words = (pid: string) => (lines.get(pid) ?? '').replaceAll('\0', ' ').trim();
  return (
    [...lines.keys()]
      // The name of the program, in brackets, may have blanks and brackets itself.
      .map((pid) => ({
        line: words(pid),
        parent: words(/^.*\) \S (\d+)/s.exec(stats.get(pid) ?? '')?.[1] ?? ''),
      }))
      .filter(({ line }) => line !== '')
  );
}

/** A file of every process by its number, see proc(5); empty for one that has ended since. */
export async function ofEveryProcess(file: string): Promise<ReadonlyMap<string, string>> {
  const pids = (await readdir('/proc')).filter((name) => /^\d+$/.test(name));
  return ofProcesses(pids, file);
}

/** The same for some of them. */
export async function ofProcesses(
  pids: readonly string[],
  file: string,
): Promise<ReadonlyMap<string, string>> {
  return new Map(
    await Promise.all(
      pids.map(async (pid): Promise<[string, string]> => {
        const text = readFile(`/proc/${pid}/${file}`, 'utf8').catch((error: NodeJS.ErrnoException) => {
          // EINVAL: of uid_map.
          if (['ENOENT', 'ESRCH', 'EINVAL'].includes(error.code ?? '')) return '';
          throw error;
        });
        return [pid, await text];
      }),
    ),
  );
}

/** Waiting jobs follow a job that has got a new number. */
import type { Ask } from '../departed.ts';
import { readPart } from './copies.ts';
import { jobFolder } from './scripts.ts';

interface Renumbered {
  /** `17`, or `15_2` for one task of an array. */
  readonly was: string;
  readonly now: string;
  /** Only this user's jobs follow: the old number is just that user's claim. */
  readonly owner?: number;
}

/**
 * SLURM drops a dependency that is fulfilled, as `afterany` is by a cancel. So the job's own submission says what it waited
 * for. A job that has started meanwhile stays as it is.
 */
export async function redirectDependents(job: Renumbered, stateFolder: string, ask: Ask): Promise<void> {
  const shown = await ask('squeue', '--all', '--noheader', '--states=PENDING', '--format=%F|%U|%Q|%E');
  const rows = (shown ?? '').split('\n').map((line) => line.split('|'));
  const byNumber = new Map(rows.map((row) => [row[0] ?? '', row]));
  const [array, task] = job.was.split('_');
  const listed =
    task &&
    (await ask('squeue', '--array', '--noheader', '--states=all', `--jobs=${array}`, '--format=%i %T'));
  const open = [...(listed ?? '').matchAll(/^(\d+_\d+) (?!COMPLETED)/gm)].map(([, name = '']) => name);
  for (const [number, [, user, priority, current = '']] of byNumber) {
    const isOwn = job.owner === undefined || Number(user) === job.owner;
    if (!isOwn || number === job.now || !(Number(number) > Number.parseInt(job.was, 10))) continue;
    const submitted = (await readPart(jobFolder(stateFolder, Number(number))))?.dependency ?? '';
    const wanted = redirected(submitted, current, job, open);
    if (wanted === undefined) continue;
    await ask('scontrol', 'update', `jobid=${number}`, `dependency=${wanted}`);
    // In a partition that is down `DependencyNeverSatisfied` outlasts its dependency, until a hold; see
    // test/upstream/slurm-new-dependency-ignored.sh. Priority 0 is somebody else's hold.
    if (priority !== '0') for (const verb of ['hold', 'release']) await ask('scontrol', verb, number);
  }
}

/**
 * Pure.
 *
 * @param submitted as sbatch takes it: `afterok:17:18,singleton`
 * @param current as squeue shows what is left of it: `afterok:17(failed),afterany:15_*(unfulfilled)`
 * @param open names of the tasks of its array that have not succeeded yet
 * @returns undefined when the job does not wait for that one
 */
export function redirected(
  submitted: string,
  current: string,
  { was, now }: Renumbered,
  open: readonly string[] = [],
): string | undefined {
  const [array, task] = was.split('_');
  const left = termsOf(current.replaceAll(/\(\w+\)/g, ''));
  const added = [...termsOf(submitted), ...left].flatMap((term) => {
    const [, kind, number, index = '_*', delay = ''] = /^(\w+):(\d+)(_[\d*]+)?(\+\d+)?$/.exec(term) ?? [];
    if (number !== array || (task !== undefined && index !== '_*' && index !== `_${task}`)) return [];
    return [`${kind}:${now}${index === '_*' ? '' : index}${delay}`];
  });
  if (added.length === 0) return undefined;
  // The success of the whole array is out of reach, since SLURM has one task as cancelled. The other tasks still count.
  const each = left.flatMap((term) =>
    task !== undefined && term === `afterok:${array}_*` ? open.map((name) => `afterok:${name}`) : [term],
  );
  const former = new RegExp(`:${was}(?:${task === undefined ? '\\D' : '\\+'}|$)`);
  const kept = each.filter((term) => !former.test(term));
  return [...new Set([...kept, ...added])].join(`${submitted}${current}`.includes('?') ? '?' : ',');
}

/** One for each job. A bare number is the old form of `afterany`. */
function termsOf(dependency: string): readonly string[] {
  return dependency.split(/[,?]/).flatMap((part) => {
    const [kind = '', ...jobs] = (/^\d/.test(part) ? `afterany:${part}` : part).split(':');
    return jobs.length === 0 ? [kind].filter(Boolean) : jobs.map((job) => `${kind}:${job}`);
  });
}

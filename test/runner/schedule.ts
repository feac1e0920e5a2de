/** Which work starts next. Pure. */
import type { Needs, TestFile } from './collect.ts';

/** Files that run in one process, one after the other. */
export interface Job extends Needs {
  readonly name: string;
  readonly files: readonly string[];
  /** Of an earlier run; what is not known is taken for short. */
  readonly seconds: number;
  /** A file with machines or clusters, whose failure may be a race. */
  readonly scenario: boolean;
}

interface Capacity {
  readonly cpu: number;
  readonly memoryMiB: number;
}

/** The name of the job that makes the images; those that need them wait for it. */
export const IMAGES = 'the images';
/** It fails soonest and finds most: types, format, layout. */
const FIRST = 'test/lint.test.ts';
/**
 * A job that needs this much waits for others to end, and must not wait for ever. Emulated machines do: each burns a
 * processor for as long as it runs, so one that is kept waiting by others takes more of it in the end.
 */
const LARGE_CPU = 1.4;
const GROUP_SECONDS = 20;
const UNKNOWN_SECONDS = 2;

/**
 * The jobs in the order in which they should start: what fails soonest, then the images that others wait for, then what
 * is heavy, then the units, and last what has deadlines; of each the longest first. Quiet files share processes of some
 * {@link GROUP_SECONDS} seconds.
 */
export function jobsOf(
  files: readonly TestFile[],
  secondsOf: (file: string) => number | undefined,
  images: Job | undefined,
): Job[] {
  const seconds = (file: string) => secondsOf(file) ?? UNKNOWN_SECONDS;
  const alone = files
    .filter(({ quiet }) => !quiet)
    .map(({ file, kind, quiet: _, ...needs }) => ({
      ...{ name: file, files: [file], seconds: seconds(file), scenario: kind !== 'unit' },
      ...needs,
    }));
  const quiet = files.filter((each) => each.quiet).map(({ file }) => file);
  const made = images !== undefined && files.some((file) => file.images) ? [images] : [];
  const rank = ({ name, heavy, deadlines }: Job) =>
    [name === FIRST, name === IMAGES, heavy, !deadlines, true].indexOf(true);
  return [...made, ...alone, ...groupsOf(quiet, seconds)].sort(
    (a, b) => rank(a) - rank(b) || b.seconds - a.seconds || a.name.localeCompare(b.name),
  );
}

function groupsOf(files: readonly string[], seconds: (file: string) => number): Job[] {
  const groups: string[][] = [];
  let [group, sum]: [string[], number] = [[], Infinity];
  for (const file of files) {
    if (sum + seconds(file) > GROUP_SECONDS) {
      [group, sum] = [[], 0];
      groups.push(group);
    }
    group.push(file);
    sum += seconds(file);
  }
  return groups.map((members, index) => ({
    name: `quiet units, ${index + 1} of ${groups.length}`,
    files: members,
    seconds: members.reduce((total, file) => total + seconds(file), 0),
    cpu: 1,
    memoryMiB: 500,
    ...{ images: false, heavy: false, deadlines: false, scenario: false },
  }));
}

/**
 * The first job in order that fits beside those that run. One that is too large for the machine runs alone; while the
 * first one is large and does not fit, only what leaves room for it is started, now or, if it is short, once the
 * large one that runs has ended. What has deadlines begins when nothing heavy is left.
 *
 * @param imagesMade whether the images are there, made or failed
 * @returns undefined when nothing fits now
 */
export function nextJob(
  waiting: readonly Job[],
  running: readonly Job[],
  capacity: Capacity,
  imagesMade: boolean,
): Job | undefined {
  const used = (what: 'cpu' | 'memoryMiB') => running.reduce((total, job) => total + job[what], 0);
  const memoryMiB = capacity.memoryMiB - used('memoryMiB');
  const slack = 1e-9;
  const fits = (job: Job, cpu: number) =>
    (job.cpu <= cpu + slack && job.memoryMiB <= memoryMiB) || running.length === 0;
  const runs = (what: 'heavy' | 'deadlines' | 'loops') => running.some((job) => job[what]);
  const isClear = ({ heavy, deadlines, loops }: Job) =>
    !(loops && runs('loops')) &&
    !(heavy && runs('deadlines')) &&
    !(deadlines && (runs('heavy') || (!heavy && waiting.some((job) => job.heavy))));
  const ready = waiting.filter((job) => (imagesMade || !job.images) && isClear(job));
  const [first] = ready;
  if (first === undefined) return undefined;
  const cpu = capacity.cpu - used('cpu');
  if (fits(first, cpu)) return first;
  const kept = first.cpu >= LARGE_CPU ? first.cpu : 0;
  const freed = running.find((job) => job.cpu >= LARGE_CPU)?.cpu ?? 0;
  const roomFor = (job: Job) => Math.min(cpu, cpu - kept + (job.seconds <= GROUP_SECONDS ? freed : 0));
  return ready.find((job) => fits(job, roomFor(job)));
}

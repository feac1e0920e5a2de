/** Batch jobs by the files that slurmctld keeps of them, which other nodes have copies of. */
import * as path from 'node:path';
import { files } from '../../../base/host.ts';
import { type Part, partIn, type Submission } from '../submission.ts';
import type { LostJob } from './record.ts';
import { type Lost, submitAgain, WAS } from './resubmit.ts';
import { type Script, scriptsIn } from './scripts.ts';

const FILE_BYTES = 16 * 1024 * 1024;
const INHERITED = [
  ...['--mem=', '--time=', '--exclude=', '--nice=', '--comment=', '--hold'],
  ...['--output=', '--error=', '--input='],
];

export async function readPart(folder: string): Promise<Part | undefined> {
  const environment = (await files.readLimited(path.join(folder, 'environment'), FILE_BYTES))?.bytes;
  return environment && partIn(environment);
}

/** @param folders of a job, and of its further parts if it is heterogeneous @returns a reason when a file is not whole */
export async function readCopy([folder = '', ...others]: readonly string[]): Promise<Submission | string> {
  const script = (await files.readLimited(path.join(folder, 'script'), FILE_BYTES))?.bytes;
  const first = await readPart(folder);
  // SLURM keeps a script with a zero behind it.
  if (first === undefined || script?.at(-1) !== 0) return 'its submit options were not saved in time';
  const { owner, options, offset, ...rest } = first;
  if (owner === undefined) return 'its user was not saved: submit it again';
  const parts = [options, ...(await Promise.all(others.map(readPart))).map((part) => part?.options ?? [])];
  // The plugin of an older agent has kept no options of further parts.
  if (offset !== undefined && (parts.length === 1 || parts.some((part) => part.length === 0)))
    return 'a heterogeneous job, of which only the first part was saved: submit it again';
  return { ...rest, owner, parts: withoutInherited(parts), script: script.subarray(0, -1) };
}

/**
 * On its command line, sbatch applies these options of a later part to the first one too. So if the first part lacks one,
 * it was in the script, which still has it.
 */
function withoutInherited(parts: Submission['parts']): Submission['parts'] {
  const lacking = INHERITED.filter((name) => !parts[0]?.some((option) => option.startsWith(name)));
  return parts.map((part) => part.filter((option) => !lacking.some((name) => option.startsWith(name))));
}

/**
 * @param scripts in the order of their numbers
 * @returns the jobs that can be submitted again, and why the others cannot
 */
export async function copiesOf(scripts: readonly Script[], signal: AbortSignal) {
  const jobs: Script[][] = [];
  for (const script of scripts) {
    const { offset = 0 } = (await readPart(script.folder)) ?? {};
    if (offset === 0) jobs.push([script]);
    else if (Number(jobs.at(-1)?.[0]?.job) + offset === Number(script.job)) jobs.at(-1)?.push(script);
  }
  const copies: Lost[] = [];
  const damaged: Pick<LostJob, 'was' | 'reason'>[] = [];
  for (const parts of jobs) {
    const job = parts[0]?.job ?? '';
    const read = await readCopy(parts.map(({ folder }) => folder));
    if (typeof read === 'string') damaged.push({ was: job, reason: read });
    else copies.push({ job, user: read.owner.user, submit: (order) => submitAgain(read, order, signal) });
  }
  return { copies, damaged };
}

/**
 * Jobs that stand for lost ones. A holder may have ended between such a submission and its record, and then only the
 * comment of the new job tells.
 *
 * @param after only jobs with greater numbers
 */
export async function submittedAgain(stateFolder: string, after: number) {
  const found: { was: string; now: string; user: number; name: string }[] = [];
  for (const { job, folder } of await scriptsIn(stateFolder)) {
    const part = Number(job) > after ? await readPart(folder) : undefined;
    const [, was] = WAS.exec(part?.comment ?? '') ?? [];
    if (was !== undefined && part?.owner !== undefined)
      found.push({ was, now: job, user: part.owner.user, name: part.name });
  }
  return found;
}

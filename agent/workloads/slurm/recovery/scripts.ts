import * as path from 'node:path';
import * as z from 'zod';
import { files, folders, programs } from '../../../base/host.ts';
import { readRecord } from '../../../base/own-record.ts';
import { ENDED_LOG } from '../config.ts';
import { type Ended, endedIn } from './ended.ts';

/** slurmctld's names: `hash.7/job.17` with `script` and `environment`; one for a whole array. */
const HASH = /^hash\.\d$/;
const JOB = /^job\.(\d+)$/;

/** A batch job as it was submitted. */
export interface Script {
  /** Its number. */
  readonly job: string;
  readonly folder: string;
}

const LOG_BYTES = 64 * 1024 * 1024;
/** Some ten thousand jobs. */
const FULL_BYTES = 4 * 1024 * 1024;

/** Where slurmctld keeps the files of a job. */
export function jobFolder(stateFolder: string, job: number): string {
  return path.join(stateFolder, `hash.${job % 10}`, `job.${job}`);
}

/** All batch jobs whose scripts lie below the folder, in the order of their numbers. */
export function scriptsIn(stateFolder: string): Promise<readonly Script[]> {
  return entriesIn(stateFolder, 'folder');
}

/** The files that an interrupted recovery has left in the place of such folders; see own-numbers.ts. */
export async function placeholdersIn(stateFolder: string): Promise<readonly string[]> {
  return (await entriesIn(stateFolder, 'file')).map(({ folder }) => folder);
}

async function entriesIn(stateFolder: string, kind: 'folder' | 'file'): Promise<readonly Script[]> {
  const found: Script[] = [];
  for (const { name } of (await files.list(stateFolder)) ?? []) {
    if (!HASH.test(name)) continue;
    for (const entry of (await files.list(path.join(stateFolder, name))) ?? []) {
      const [, job] = JOB.exec(entry.name) ?? [];
      if (job !== undefined && entry.kind === kind)
        found.push({ job, folder: path.join(stateFolder, name, entry.name) });
    }
  }
  return found.sort((a, b) => Number(a.job) - Number(b.job));
}

/** The greatest number of a job that has left a trace; 0 without any. */
export async function lastJobIn(stateFolder: string): Promise<number> {
  const scripts = await scriptsIn(stateFolder);
  const ended = await readEnded(stateFolder);
  return Math.max(0, ...[scripts.at(-1)?.job, ended.at(-1)?.job].map((job) => Number(job ?? 0)));
}

/** Without a job, `job_state` of SLURM 24.11 is a header of some 50 bytes; each job adds several hundred. */
const NO_JOBS_BYTES = 200;

/** Whether the queue has a job, or ever had one. Those of `srun` and `salloc` have no script. */
export async function hadJobs(stateFolder: string): Promise<boolean> {
  const saved = ['job_state', 'job_state.old'].map((name) => files.look(path.join(stateFolder, name)));
  const hasSaved = (await Promise.all(saved)).some((file) => (file?.size ?? 0) > NO_JOBS_BYTES);
  return hasSaved || (await lastJobIn(stateFolder)) > 0;
}

export async function readEnded(stateFolder: string) {
  const parts = [`${ENDED_LOG}.1`, ENDED_LOG].map(async (name) => {
    const found = await files.readLimited(path.join(stateFolder, name), LOG_BYTES);
    return endedIn(found?.bytes.toString('utf8') ?? '');
  });
  return (await Promise.all(parts)).flat();
}

/** @returns gives the jobs that have ended since it was called last; the first time, all of the current log */
export function followEnded(): (stateFolder: string) => Promise<readonly Ended[]> {
  let read = 0;
  return async (stateFolder) => {
    const log = path.join(stateFolder, ENDED_LOG);
    const size = (await files.look(log))?.size ?? 0;
    if (size === read) return [];
    const bytes = (await files.readLimited(log, LOG_BYTES))?.bytes ?? Buffer.alloc(0);
    const from = size < read ? 0 : read;
    read = bytes.lastIndexOf('\n') + 1;
    return endedIn(bytes.toString('utf8', from));
  };
}

/** Start a new log of finished jobs when it is long; the previous one stays. @param reopen have slurmctld do so */
export async function keepEndedShort(stateFolder: string, reopen: () => Promise<unknown>): Promise<void> {
  const log = path.join(stateFolder, ENDED_LOG);
  if (((await files.look(log))?.size ?? 0) < FULL_BYTES) return;
  await folders.moveDurable(log, `${log}.1`);
  await reopen();
}

function asideFolder(stateFolder: string): string {
  return path.join(stateFolder, 'aside');
}

const crash = z.object({
  /** ISO 8601. */
  takenAt: z.string(),
  /** Its greatest number of a job; absent when it is not what was committed last. */
  lastJob: z.number().optional(),
  /** The first number that its saved queue lacks; absent once the lost jobs are back. */
  from: z.number().optional(),
});
/** The state that a recovery begins with. */
export type Crash = z.infer<typeof crash>;
/** Beside the scripts. */
const CRASH = 'crash.json';

/**
 * slurmctld removes the scripts of jobs that its state does not know: links to them stay beside it, with those that an
 * interrupted recovery had left. They are part of the state, so that the next holder has them if this one fails meanwhile.
 *
 * @returns the same, with what an interrupted recovery has not corrected yet
 */
export async function putScriptsAside(stateFolder: string, restored: Crash): Promise<Crash> {
  const aside = asideFolder(stateFolder);
  await files.needFolder(aside, 0o700);
  const file = path.join(aside, CRASH);
  const first = { ...restored, ...(await readRecord(file, 1_000, crash)) };
  await files.writeDurable(file, JSON.stringify(first), 0o600);
  const unsaved = (await scriptsIn(stateFolder)).filter(({ job }) => Number(job) >= (restored.from ?? 0));
  const byPlace = Map.groupBy(unsaved, ({ job }) => path.dirname(jobFolder(aside, Number(job))));
  const copied = [...byPlace].map(async ([place, scripts]) => {
    await files.needFolder(place, 0o700);
    const from = scripts.map(({ folder }) => folder);
    await programs.runOk(['cp', '--recursive', '--link', '--force', '--', ...from, place], {
      timeoutMs: 60_000,
    });
  });
  await Promise.all(copied);
  return first;
}

/** One more, from elsewhere. @param found content by the name of the file */
export async function addAside(
  stateFolder: string,
  job: string,
  found: readonly (readonly [name: string, content: Buffer])[],
): Promise<void> {
  const folder = jobFolder(asideFolder(stateFolder), Number(job));
  await files.needFolder(folder, 0o700);
  for (const [name, content] of found) await files.writeVolatile(path.join(folder, name), content, 0o600);
}

/** Whether an earlier holder has begun a recovery and left some of it, however it ended. */
export async function isLeftToRecover(stateFolder: string): Promise<boolean> {
  return (await files.look(asideFolder(stateFolder))) !== undefined;
}

export async function scriptsAside(stateFolder: string): Promise<readonly Script[]> {
  return scriptsIn(asideFolder(stateFolder));
}

/** Once their jobs are in the committed queue again. @param left what the next holder needs of the crash from then on */
export async function forgetScripts(stateFolder: string, left: Crash): Promise<void> {
  const aside = asideFolder(stateFolder);
  await files.writeDurable(path.join(aside, CRASH), JSON.stringify(left), 0o600);
  for (const { name } of (await files.list(aside)) ?? [])
    if (HASH.test(name)) await folders.removeTree(path.join(aside, name));
}

/** Once slurmctld has saved the corrected queue. */
export function forgetCrash(stateFolder: string): Promise<void> {
  return folders.removeTree(asideFolder(stateFolder));
}

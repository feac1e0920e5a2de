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

/** All batch jobs whose scripts lie below the folder, in the order of their numbers. */
export async function scriptsIn(stateFolder: string): Promise<readonly Script[]> {
  const found: Script[] = [];
  for (const { name } of (await files.list(stateFolder)) ?? []) {
    if (!HASH.test(name)) continue;
    for (const entry of (await files.list(path.join(stateFolder, name))) ?? []) {
      const [, job] = JOB.exec(entry.name) ?? [];
      if (job !== undefined) found.push({ job, folder: path.join(stateFolder, name, entry.name) });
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
});
/** The state that a recovery begins with. */
export type Crash = z.infer<typeof crash>;
/** Beside the scripts. */
const CRASH = 'crash.json';

/**
 * slurmctld removes the scripts of jobs that its state does not know: links to all of them stay beside it, with those that an
 * interrupted recovery had left. They are part of the state, so that the next holder has them if this one fails meanwhile.
 *
 * @returns the same, or that of the recovery that was interrupted: nobody has corrected the queue since
 */
export async function putScriptsAside(stateFolder: string, restored: Crash): Promise<Crash> {
  const aside = asideFolder(stateFolder);
  await files.needFolder(aside, 0o700);
  const file = path.join(aside, CRASH);
  const first = (await readRecord(file, 1_000, crash)) ?? restored;
  await files.writeDurable(file, JSON.stringify(first), 0o600);
  const names = ((await files.list(stateFolder)) ?? [])
    .map(({ name }) => name)
    .filter((name) => HASH.test(name));
  if (names.length === 0) return first;
  const from = names.map((name) => path.join(stateFolder, name));
  const copy = ['cp', '--recursive', '--link', '--force', '--', ...from, aside] as const;
  await programs.runOk(copy, { timeoutMs: 60_000 });
  return first;
}

/** One more, from elsewhere. @param found content by the name of the file */
export async function addAside(
  stateFolder: string,
  job: string,
  found: readonly (readonly [name: string, content: Buffer])[],
): Promise<void> {
  const folder = path.join(asideFolder(stateFolder), `hash.${Number(job) % 10}`, `job.${job}`);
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

/** Once their jobs are in the queue again, or have ended. @param kept numbers of jobs that may still need theirs */
export async function forgetScripts(stateFolder: string, kept: readonly string[] = []): Promise<void> {
  const aside = asideFolder(stateFolder);
  if (kept.length === 0) return folders.removeTree(aside);
  await files.remove(path.join(aside, CRASH));
  for (const { job, folder } of await scriptsAside(stateFolder)) {
    if (!kept.includes(job)) await folders.removeTree(folder);
  }
}

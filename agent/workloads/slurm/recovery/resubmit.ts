import * as path from 'node:path';
import { clock, files, programs } from '../../../host.ts';
import { submissionIn } from '../submission.ts';
import type { LostScript } from './plan.ts';
import type { LostJob } from './record.ts';
import { scriptsAside, scriptsIn } from './scripts.ts';
import { tasksLeft } from './tasks.ts';

const WITH_UMASK = 'umask "$1"; shift; exec "$@"';
const FILE_BYTES = 16 * 1024 * 1024;
const COMMENT = '--comment=';
const WAITS = /^--(?:hold$|dependency=)/;
/** Ends the comment of a job that was submitted again. */
const WAS = /(?:^|; )was job (\d+)$/;

/**
 * Those that an earlier recovery has submitted already: it ended between the submission and its record, and only the
 * comment of the new job tells. That of another user's job proves nothing.
 *
 * @param lost in the order of their numbers
 * @returns numbers
 */
export async function submittedAgain(
  stateFolder: string,
  lost: readonly LostScript[],
): Promise<ReadonlySet<string>> {
  const oldest = Number(lost[0]?.job ?? Infinity);
  const scripts = [...(await scriptsIn(stateFolder)), ...(await scriptsAside(stateFolder))];
  const seen = new Map<string, { readonly user: number; readonly was: string | undefined }>();
  for (const { job, folder } of scripts) {
    if (Number(job) < oldest || seen.has(job)) continue;
    const { user, options } = (await readSubmission(folder)) ?? { user: -1, options: [] };
    const comment = options.find((option) => option.startsWith(COMMENT)) ?? '';
    seen.set(job, { user, was: WAS.exec(comment.slice(COMMENT.length))?.[1] });
  }
  const again = [...seen.values()].flatMap(({ user, was = '' }) =>
    seen.get(was)?.user === user ? [was] : [],
  );
  return new Set(again);
}

async function readSubmission(folder: string, numbers: ReadonlyMap<string, string> = new Map()) {
  const environment = (await files.readLimited(path.join(folder, 'environment'), FILE_BYTES))?.bytes;
  return environment && submissionIn(environment, numbers);
}

/** @returns what to record; undefined when nothing of it is left to run */
export async function submitAgain(
  { job, folder, endedTasks, launched }: LostScript,
  numbers: ReadonlyMap<string, string>,
  config: string,
  signal: AbortSignal,
): Promise<LostJob | undefined> {
  const at = clock.wallClock().toISOString();
  const script = (await files.readLimited(path.join(folder, 'script'), FILE_BYTES))?.bytes;
  const said = await readSubmission(folder, numbers);
  if (said === undefined || script === undefined) {
    return { was: job, at, reason: 'its submit options were not saved in time' };
  }
  if (said.isPart) {
    const reason = 'a heterogeneous job, of which only the first part was saved: submit it again';
    return { was: job, at, user: said.user, name: said.name, reason };
  }
  const tasks =
    said.array === undefined ? undefined : tasksLeft(`${launched?.task ?? said.array}`, endedTasks);
  // All of it had run when the controller was lost.
  if (said.array !== undefined && tasks === undefined) return undefined;
  const kept = said.options.filter((option) => launched === undefined || !WAITS.test(option));
  const options = [...kept, ...(tasks === undefined ? [] : [`--array=${tasks}`])];
  const { args, user, name, umask } = said;
  const variables = path.join(folder, 'variables');
  await files.writeVolatile(variables, said.environment.map((line) => `${line}\0`).join(''), 0o600);
  // sbatch reads a script to its end, while SLURM keeps it with a zero behind it.
  const file = path.join(folder, 'again');
  await files.writeVolatile(file, script.toString('utf8').replace(/\0+$/, ''), 0o600);
  const comment = options.find((option) => option.startsWith(COMMENT));
  const known = comment === undefined ? COMMENT : `${comment}; `;
  const sbatch = ['sbatch', '--parsable', '--propagate=NONE', `--export-file=${variables}`];
  const argv = [...sbatch, ...options, `${known}was job ${job}`, file, ...args];
  // A job has the umask of its sbatch, whatever its environment says.
  const { code, stdout, stderr } = await programs.run(['sh', '-euc', WITH_UMASK, 'sh', umask, ...argv], {
    environment: { SLURM_CONF: config },
    signal,
    timeoutMs: 60_000,
  });
  if (code !== 0) return { was: job, at, user, name, reason: stderr.trim().slice(-300) };
  return { was: job, at, user, name, now: stdout.trim().split(';')[0] ?? '' };
}

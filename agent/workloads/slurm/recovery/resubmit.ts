import * as path from 'node:path';
import { expected } from '../../../base/errors.ts';
import type { Ended } from '../../../base/host/programs.ts';
import { clock, files, programs } from '../../../base/host.ts';
import { environmentAgain, submissionIn } from '../submission.ts';
import type { LostScript } from './plan.ts';
import type { LostJob } from './record.ts';
import { asUser } from './run-as-user.ts';
import { scriptsAside, scriptsIn } from './scripts.ts';
import { tasksLeft } from './tasks.ts';

const SBATCH = ['/usr/bin/sbatch', '--parsable', '--propagate=NONE'] as const;
const SBATCH_SECONDS = 60;
/** EXIT_GROUP and EXIT_USER of systemd.exec(5). */
const NO_ACCOUNT = [216, 217];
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
    const { owner, options = [] } = (await readSubmission(folder)) ?? {};
    if (owner === undefined) continue;
    const comment = options.find((option) => option.startsWith(COMMENT)) ?? '';
    seen.set(job, { user: owner.user, was: WAS.exec(comment.slice(COMMENT.length))?.[1] });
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

/**
 * sbatch parses the script, and opens the files that its options name: so it runs as the job's user, never as root.
 *
 * @param controller the service address
 * @returns what to record; undefined when nothing of it is left to run
 */
export async function submitAgain(
  { job, folder, endedTasks, launched }: LostScript,
  numbers: ReadonlyMap<string, string>,
  controller: string,
  signal: AbortSignal,
): Promise<LostJob | undefined> {
  const at = clock.wallClock().toISOString();
  const script = (await files.readLimited(path.join(folder, 'script'), FILE_BYTES))?.bytes;
  const said = await readSubmission(folder, numbers);
  if (said === undefined || script === undefined) {
    return { was: job, at, reason: 'its submit options were not saved in time' };
  }
  const { owner, name } = said;
  if (owner === undefined) return { was: job, at, name, reason: 'its user was not saved: submit it again' };
  const record = { was: job, at, user: owner.user, name };
  if (said.isPart) {
    const reason = 'a heterogeneous job, of which only the first part was saved: submit it again';
    return { ...record, reason };
  }
  const tasks =
    said.array === undefined ? undefined : tasksLeft(`${launched?.task ?? said.array}`, endedTasks);
  // All of it had run when the controller was lost.
  if (said.array !== undefined && tasks === undefined) return undefined;
  const kept = said.options.filter((option) => launched === undefined || !WAITS.test(option));
  const options = [...kept, ...(tasks === undefined ? [] : [`--array=${tasks}`])];
  const comment = options.find((option) => option.startsWith(COMMENT));
  const known = comment === undefined ? COMMENT : `${comment}; `;
  const { argv, input } = asUser({
    ...owner,
    // A job has the umask of its sbatch, whatever its environment says.
    umask: said.umask,
    environment: environmentAgain(said, controller),
    argv: [...SBATCH, ...options, `${known}was job ${job}`, '/dev/stdin', ...said.args],
    // sbatch reads a script to its end, while SLURM keeps it with a zero behind it.
    input: script.subarray(0, script.findLastIndex((byte) => byte !== 0) + 1),
    limitSeconds: SBATCH_SECONDS,
  });
  const ended = await programs
    .run(argv, { input, signal, timeoutMs: 2_000 * SBATCH_SECONDS })
    .catch((error) => expected(error, 'program.output'));
  return { ...record, ...outcomeOf(ended) };
}

/** Only the number counts: with `#SBATCH --wait` sbatch prints it, and is then killed. @param ended undefined for a flood */
function outcomeOf(ended: Ended | undefined): Pick<LostJob, 'now' | 'reason'> {
  if (ended === undefined) return { reason: 'sbatch printed more than 1 MiB' };
  const now = /^(\d{1,10})(?:;.*)?$/m.exec(ended.stdout)?.[1];
  if (now !== undefined) return { now };
  const said = ended.stderr
    .replaceAll(/\p{Cc}+/gu, ' ')
    .trim()
    .slice(-300);
  const silent = NO_ACCOUNT.includes(ended.code)
    ? "its user or group does not exist on the controller's node"
    : `sbatch exited with ${ended.code}`;
  return { reason: said || silent };
}

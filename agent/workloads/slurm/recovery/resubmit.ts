import { randomUUID } from 'node:crypto';
import * as z from 'zod';
import { expected } from '../../../base/errors.ts';
import type { Ended } from '../../../base/host/programs.ts';
import { programs } from '../../../base/host.ts';
import { environmentAgain, type Submission } from '../submission.ts';
import { asUser } from './run-as-user.ts';
import { tasksLeft } from './tasks.ts';

const SBATCH = ['/usr/bin/sbatch', '--parsable', '--propagate=NONE'] as const;
const SBATCH_SECONDS = 30;
/** {@link submitAgain} has ended by then. */
export const SBATCH_MS = 2_000 * SBATCH_SECONDS;
/** EXIT_GROUP and EXIT_USER of systemd.exec(5). */
const NO_ACCOUNT = [216, 217];
/** Ends the comment of a job that has got a new number. */
export const WAS = /(?:^|; )was job (\d+)$/;
/** Other nodes have the files of the new job by then. Without them, the next holder would submit it again although it ran. */
const LATER = '--begin=now+3';

/** For a job that gets a new number. */
const change = z.object({
  /** Its old number. */
  was: z.string(),
  /** Of other jobs, old and new: dependencies follow them. */
  numbers: z.array(z.tuple([z.string(), z.string()])),
  /** Its exit code, if it has ended. For an array that of the whole, should no task be left. */
  exit: z.int().optional(),
  /** Tasks that have ended. */
  tasks: z.array(z.int()),
  /** With all tasks that had not begun. */
  isCancelled: z.boolean(),
});
type Change = z.infer<typeof change>;

/** How to submit a job again. */
export const orderSchema = z.object({
  /** The service address. */
  controller: z.string(),
  /** Of this order alone; see gate.ts. */
  token: z.string(),
  /** Absent for a job that gets its own number: it is submitted as it was. */
  change: change.optional(),
});
export type Order = z.infer<typeof orderSchema>;

export function newOrder(controller: string, change?: Change): Order {
  return { controller, token: randomUUID(), change };
}

/** The job's number, or why it has none. */
export const outcomeSchema = z.object({
  name: z.string().max(200).optional(),
  now: z
    .string()
    .regex(/^\d{1,10}$/)
    .optional(),
  reason: z.string().max(400).optional(),
});
export type Outcome = z.infer<typeof outcomeSchema>;

/** A job that SLURM had accepted, and that the queue lacks. */
export interface Lost {
  /** Its number. */
  readonly job: string;
  readonly user: number;
  /** @returns undefined when the node with its receipt does not answer */
  submit(order: Order): Promise<Outcome | undefined>;
}

/** sbatch parses the script, and opens the files that its options name: so it runs as the user who first ran it. */
export async function submitAgain(
  first: Submission,
  order: Order,
  signal?: AbortSignal,
  as = asUser,
): Promise<Outcome> {
  const { owner, umask, parts, script, args } = order.change ? renumbered(first, order.change) : first;
  const options = parts.flatMap((part, at) => (at === 0 ? part : [':', ...part]));
  const { argv, input } = as({
    ...owner,
    // A job has the umask of its sbatch, whatever its environment says.
    umask,
    environment: environmentAgain(first, order),
    argv: [...SBATCH, ...options, ...(script === undefined ? [] : ['/dev/stdin', ...args])],
    input: script ?? new Uint8Array(),
    limitSeconds: SBATCH_SECONDS,
  });
  const ended = await programs
    .run(argv, { input, signal, timeoutMs: SBATCH_MS })
    .catch((error) => expected(error, 'program.output'));
  return { name: first.name.slice(0, 200), ...outcomeOf(ended) };
}

/** What is left of a job, for a new number. One that has ended only exits with its code, for those that wait for it. Pure. */
export function renumbered(
  first: Submission,
  { was, numbers, exit, tasks, isCancelled }: Change,
): Submission {
  const comment = `--comment=${first.comment ? `${first.comment}; ` : ''}was job ${was}`;
  const left = first.array === undefined || isCancelled ? undefined : tasksLeft(first.array, new Set(tasks));
  if (left === undefined && exit !== undefined) {
    const options = ['--output=/dev/null', '--chdir=/', `--job-name=${first.name}`, comment];
    return { ...first, parts: [options], script: Buffer.from(`#!/bin/sh\nexit ${exit}\n`) };
  }
  const now = new Map(numbers);
  const dependency = first.dependency?.replace(/(?<=^|[:,?])\d+/g, (number) => now.get(number) ?? number);
  const [leader = [], ...others] = first.parts;
  const added = [
    comment,
    ...(dependency ? [`--dependency=${dependency}`] : []),
    ...(left === undefined ? [] : [`--array=${left}`]),
    ...(first.hasBegin ? [] : [LATER]),
  ];
  return { ...first, parts: [[...leader, ...added], ...others] };
}

/** Only the number counts: with `--wait` an older cli_filter lets sbatch wait until it is killed. @param ended undefined for a flood */
function outcomeOf(ended: Ended | undefined): Outcome {
  if (ended === undefined) return { reason: 'sbatch printed more than 1 MiB' };
  const now = /^(\d{1,10})(?:;.*)?$/m.exec(ended.stdout)?.[1];
  if (now !== undefined) return { now };
  const said = ended.stderr
    .replaceAll(/\p{Cc}+/gu, ' ')
    .trim()
    .slice(-300);
  const silent = NO_ACCOUNT.includes(ended.code)
    ? 'its user or group does not exist on the node that submits it again'
    : `sbatch exited with ${ended.code}`;
  return { reason: said || silent };
}

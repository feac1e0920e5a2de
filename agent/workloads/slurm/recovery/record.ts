import * as path from 'node:path';
import * as z from 'zod';
import { clock, files } from '../../../base/host.ts';
import type { Claim } from '../receipts/messages.ts';

/** A job that a controller crash removed from the queue, and its outcome. */
export const lostJob = z.object({
  was: z.string(),
  /** ISO 8601 */
  at: z.string(),
  user: z.number().optional(),
  name: z.string().optional(),
  /** The number that it was submitted again under; mostly its own. */
  now: z.string().optional(),
  /** Why it could not be. */
  reason: z.string().optional(),
});
export type LostJob = z.infer<typeof lostJob>;

const FILE = 'lost.json';
const KEPT = 10_000;
const BYTES = 8 * 1024 * 1024;

/** @param outcome of its submission */
export function recordFor({ job, user }: Claim, outcome: Pick<LostJob, 'name' | 'now' | 'reason'>): LostJob {
  return { was: job, at: clock.wallClock().toISOString(), ...outcome, user };
}

/** Pure. One without a user only lists a number: a receipt can still bring that job back. */
export function recordOf(records: readonly LostJob[], { job, user }: Claim): LostJob | undefined {
  return records.findLast((it) => it.was === job && it.user === user);
}

/** With the state, so that it follows the controller. @param isVoid picks earlier records to remove */
export async function recordLost(
  stateFolder: string,
  jobs: readonly LostJob[],
  isVoid: (record: LostJob) => boolean = () => false,
): Promise<void> {
  const before = await readLost(stateFolder);
  const added = Map.groupBy(jobs, ({ was }) => was);
  const isReplaced = ({ was, user }: LostJob) => added.get(was)?.some((it) => it.user === (user ?? it.user));
  const others = before.filter((record) => !isReplaced(record) && !isVoid(record));
  if (jobs.length === 0 && others.length === before.length) return;
  const text = JSON.stringify([...others, ...jobs].slice(-KEPT));
  await files.writeDurable(path.join(stateFolder, FILE), text, 0o640);
}

/** The oldest first. */
export async function readLost(stateFolder: string): Promise<readonly LostJob[]> {
  const found = await files.readLimited(path.join(stateFolder, FILE), BYTES);
  if (found === undefined) return [];
  const read = z.array(lostJob).safeParse(JSON.parse(found.bytes.toString('utf8')));
  return read.success ? read.data : [];
}

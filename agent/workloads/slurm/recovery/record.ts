import * as path from 'node:path';
import * as z from 'zod';
import { files } from '../../../base/host.ts';

/** A job that a controller crash removed from the queue, and its outcome. */
export const lostJob = z.object({
  was: z.string(),
  /** ISO 8601 */
  at: z.string(),
  user: z.number().optional(),
  name: z.string().optional(),
  /** The number that it was submitted again under. */
  now: z.string().optional(),
  /** Why it could not be. */
  reason: z.string().optional(),
});
export type LostJob = z.infer<typeof lostJob>;

const FILE = 'lost.json';
const KEPT = 10_000;
const BYTES = 8 * 1024 * 1024;

/** With the state, so that it follows the controller. */
export async function recordLost(stateFolder: string, job: LostJob): Promise<void> {
  const before = await readLost(stateFolder);
  const others = before.filter(({ was }) => was !== job.was);
  const text = JSON.stringify([...others, job].slice(-KEPT));
  await files.writeDurable(path.join(stateFolder, FILE), text, 0o640);
}

/** The oldest first. */
export async function readLost(stateFolder: string): Promise<readonly LostJob[]> {
  const found = await files.readLimited(path.join(stateFolder, FILE), BYTES);
  if (found === undefined) return [];
  const read = z.array(lostJob).safeParse(JSON.parse(found.bytes.toString('utf8')));
  return read.success ? read.data : [];
}

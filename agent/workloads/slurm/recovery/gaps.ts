/** The numbers that crashed controllers may have given away. With the state, for receipts that come after a recovery. */
import * as path from 'node:path';
import * as z from 'zod';
import { files } from '../../../base/host.ts';
import { readRecord } from '../../../base/own-record.ts';
import { type Claim, isReceiptOf } from '../receipts/messages.ts';

const gap = z.object({
  /** The first number that the restored queue lacked, and the first one after the recovery. */
  from: z.number(),
  to: z.number(),
  /** ISO 8601: when the restored copy was made, and when the recovery gave the numbers up. */
  takenAt: z.string(),
  at: z.string(),
  /** The jobs with such numbers that are in the queue again. */
  restored: z.array(z.object({ job: z.string(), user: z.number() })),
});
export type Gap = z.infer<typeof gap>;

const FILE = 'gaps.json';
const KEPT = 50;
const BYTES = 32 * 1024 * 1024;

/** The oldest first. */
export async function readGaps(stateFolder: string): Promise<readonly Gap[]> {
  return (await readRecord(path.join(stateFolder, FILE), BYTES, z.array(gap))) ?? [];
}

/** It replaces that of an interrupted recovery. */
export async function recordGap(stateFolder: string, added: Gap): Promise<void> {
  const before = (await readGaps(stateFolder)).filter(({ from }) => from < added.from);
  await files.writeDurable(
    path.join(stateFolder, FILE),
    JSON.stringify([...before, added].slice(-KEPT)),
    0o640,
  );
}

/** The gap in which a job was lost; undefined when the queue has or had it. Pure. */
export function gapLacking(gaps: readonly Gap[], receipt: Claim): Gap | undefined {
  const found = gaps.find(({ from, to }) => Number(receipt.job) >= from && Number(receipt.job) < to);
  return found?.restored.some((job) => isReceiptOf(receipt, job)) ? undefined : found;
}

/** What a node knows of its slots. It lies on the state partition, where the agents of both images read it. */
import * as path from 'node:path';
import * as z from 'zod';
import { files } from '../../../base/host.ts';
import { readRecord } from '../../../base/own-record.ts';
import type { Paths } from '../../../base/paths.ts';

const journalSchema = z.object({
  version: z.literal(1),
  /** The idle slot, while it holds a whole image. */
  idle: z
    .object({
      /** The build that ran when this was written. After a manual start of the other slot, all this is void. */
      beside: z.string(),
      /** Absent for the image that ran before. */
      bundle: z.string().optional(),
      serial: z.int().optional(),
    })
    .optional(),
  /** Written before the selector, and removed after the verdict. */
  trial: z
    .object({
      run: z.string(),
      from: z.string(),
      /** What worked before, and must again: see gate.ts. */
      expected: z.array(z.string()).readonly(),
      /** No other node took its roles, so its workloads wait for it to hold them again. */
      keptRoles: z.boolean(),
      /** Of `expected`, at the last look of the new image. */
      unmet: z.array(z.string()).readonly().optional(),
    })
    .optional(),
  failed: z.object({ run: z.string(), why: z.string() }).optional(),
});
export type Journal = z.infer<typeof journalSchema>;
export type Trial = NonNullable<Journal['trial']>;

export async function readJournal(paths: Pick<Paths, 'state'>): Promise<Journal> {
  return (await readRecord(fileOf(paths), 64 * 1024, journalSchema)) ?? { version: 1 };
}

export function writeJournal(paths: Pick<Paths, 'state'>, journal: Journal): Promise<void> {
  return files.writeDurable(fileOf(paths), `${JSON.stringify(journal)}\n`, 0o600);
}

function fileOf({ state }: Pick<Paths, 'state'>): string {
  return path.join(state, 'slots.json');
}

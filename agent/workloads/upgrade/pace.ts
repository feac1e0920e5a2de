/** The flags that both programs have for the start of an upgrade. Pure. */
import * as z from 'zod';
import { parseDuration } from '../../interface/api/since.ts';
import { LARGEST_BATCH, upgradeRecord } from './record.ts';

export interface StartFlags {
  readonly check?: boolean;
  readonly yes?: boolean;
  readonly skip?: string;
  readonly batch?: string;
  readonly trial?: string;
}

export const paceSchema = upgradeRecord
  .pick({ batch: true, trialSeconds: true })
  .partial()
  .extend({ skip: z.array(z.string()) });
export type Pace = z.infer<typeof paceSchema>;

/** @returns the mistake as a string */
export function paceOf({ skip = '', batch, trial }: StartFlags): Pace | string {
  const { data, error } = paceSchema.safeParse({
    skip: skip.split(/[\s,]+/).filter(Boolean),
    batch: batch === undefined ? undefined : Number(batch),
    trialSeconds: trial === undefined ? undefined : (parseDuration(trial) ?? 0),
  });
  if (data !== undefined) return data;
  return error?.issues[0]?.path[0] === 'batch'
    ? `invalid value for --batch: expected a whole number from 1 to ${LARGEST_BATCH}`
    : 'invalid value for --trial: expected a duration from 1m to 1h, such as 15m';
}

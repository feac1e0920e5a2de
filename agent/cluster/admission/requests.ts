import * as z from 'zod';

export const TOKEN_LIMITS = { leastSeconds: 60, mostSeconds: 366 * 86_400, mostUses: 10_000 } as const;

const { leastSeconds, mostSeconds, mostUses } = TOKEN_LIMITS;

export const tokenRequest = z.strictObject({
  ttlSeconds: z
    .int()
    .min(leastSeconds, 'expected at least a minute')
    .max(mostSeconds, 'expected at most a year'),
  uses: z.int().min(1, 'expected at least 1').max(mostUses, `expected at most ${mostUses}`),
  note: z.string().max(200, 'expected at most 200 characters').optional(),
});
export type TokenRequest = z.infer<typeof tokenRequest>;

export const createdToken = z.object({
  id: z.string(),
  /** The only time that it is shown: `<id>.<secret>`. */
  token: z.string(),
  /** ISO 8601. */
  expires: z.string(),
  uses: z.number(),
});
export type CreatedToken = z.infer<typeof createdToken>;

/** A token without its secret. */
export const tokenView = z.object({
  id: z.string(),
  expires: z.string(),
  expired: z.boolean(),
  usesLeft: z.number(),
  note: z.string().optional(),
});
export type TokenView = z.infer<typeof tokenView>;

export interface EvictRequest {
  /** By which it can be readmitted, when nobody else knows it any more. */
  readonly name?: string | undefined;
  /** End every enrolment token in the same transaction. */
  readonly revokeTokens?: boolean | undefined;
  /** From its card: a later cluster key can be sealed for it when it is readmitted. */
  readonly meshKey?: string | undefined;
}

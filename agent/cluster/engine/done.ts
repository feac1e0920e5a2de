import * as z from 'zod';

/** The result of an operation that changes something. */
export const doneSchema = z.object({
  /** What was done, one sentence without a full stop. */
  done: z.string(),
  /** What the operator should know or do next. */
  note: z.string().optional(),
});
export type Done = z.infer<typeof doneSchema>;

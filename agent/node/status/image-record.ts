import * as z from 'zod';
import { readRecord } from '../../base/own-record.ts';

const recordSchema = z.object({
  id: z.string().regex(/^[\w.+:~-]{1,64}$/),
  /** Unlike the id, it also covers the agent, layers and files. Older images lack this and the next. */
  build: z.string().optional(),
  /** The date of the package archive, in seconds since 1970. */
  epoch: z.int().optional(),
  /** The machine had a system before, which it keeps. */
  adopted: z.boolean().optional(),
});

/**
 * What the system of this node was made from; undefined for a machine that was not made by our build.
 *
 * @param file image.json, written by the build
 */
export function readImageRecord(file: string): Promise<z.infer<typeof recordSchema> | undefined> {
  return readRecord(file, 4096, recordSchema);
}

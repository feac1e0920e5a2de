import type * as z from 'zod';
import type { NodeContext } from '../../runtime/contract/workload.ts';
import { serversIn } from './seats.ts';

/** The first answer of a server that has the wanted form; one that cannot answer sends an empty one. */
export async function askServers<T>(
  { ask, view }: Pick<NodeContext, 'ask' | 'view'>,
  kind: string,
  schema: z.ZodType<T>,
  body?: unknown,
): Promise<T | undefined> {
  for (const server of serversIn(view)) {
    const [answer] = await ask(kind, [server], body);
    const { data } = schema.safeParse(answer);
    if (data !== undefined) return data;
  }
  return undefined;
}

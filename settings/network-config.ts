/** `seed.network`: a network-config of version 2, as the builder checks it. */
import { keysBelow } from './check.ts';
import { type Mistake, mistakesOf } from './mistakes.ts';
import { netplanSchema, saidOfNetplan } from './netplan.ts';

export { saidOfNetplan as saidOfNetwork };

export const networkSchema = netplanSchema();

/** What is wrong with a network-config that was read elsewhere. */
export function networkMistakes(value: unknown): Mistake[] {
  const issues = networkSchema.safeParse(value).error?.issues ?? [];
  const keysAt = (path: readonly PropertyKey[]) => keysBelow(networkSchema, path);
  return mistakesOf(issues, value, { keysAt, showFound: false }).map(saidOfNetplan);
}

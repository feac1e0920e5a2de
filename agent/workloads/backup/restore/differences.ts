import { isDeepStrictEqual } from 'node:util';

/** Those of one machine, or of the first start. */
const IGNORED = ['users', 'name', 'labels', 'discovery.join', 'consensus.expect', 'consensus.bootstrap'];

/** The names of the settings of a backup that have another value now. Pure. */
export function differences(before: unknown, now: unknown, at: readonly string[] = []): string[] {
  if (IGNORED.includes(at.join('.')) || isDeepStrictEqual(before, now)) return [];
  if (!isTree(before) || !isTree(now)) return [at.join('.')];
  return Object.keys(before).flatMap((key) => differences(before[key], now[key], [...at, key]));
}

function isTree(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

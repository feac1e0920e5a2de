import { type Mistake, nearestWord } from './mistakes.ts';

/** The keys of a map that are not among those that are known. */
export function unknownKeys(
  path: readonly PropertyKey[],
  value: unknown,
  known: readonly string[],
): Mistake[] {
  return Object.keys(typeof value === 'object' && value !== null ? value : {})
    .filter((key) => !known.includes(key))
    .map((key) => ({ path: [...path, key], text: 'unknown key', nearest: nearestWord(key, known) }));
}

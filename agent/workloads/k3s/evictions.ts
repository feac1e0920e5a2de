import type { movablePods } from './kube-answers.ts';

type Pods = ReturnType<typeof movablePods>;

/**
 * Which pods of a draining node to evict, and which to wait for, as `NAMESPACE/NAME`. Finished pods stay, with their logs.
 * An evicted one counts until it is deleted: a stateful set creates its successor only then. Pure.
 *
 * @param returns the node only shuts down. Pods without a controller stay, since nothing would create them again; those
 *   of a Job get the time to finish
 */
export function planEvictions(
  all: Pods,
  unfinished: Pods,
  returns: boolean,
): { evicted: Pods; awaited: string[] } {
  const leaving = unfinished.filter(({ owner }) => !returns || owner !== undefined);
  const awaited = [...leaving, ...all.filter(({ isEnding }) => isEnding)];
  return {
    evicted: leaving.filter(({ owner, isEnding }) => !isEnding && !(returns && owner === 'Job')),
    awaited: [...new Set(awaited.map(({ namespace, name }) => `${namespace}/${name}`))],
  };
}

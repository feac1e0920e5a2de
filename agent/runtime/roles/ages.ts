/** What has a state, and perhaps a reason for it. */
interface Aged {
  readonly state: string;
  readonly reason?: string | undefined;
}

type Since<S> = S & { readonly sinceMs: number | undefined };

/**
 * Remembers since when each role or workload is what it is here, and for the same reason. What counts down in the text
 * of its end is no change.
 *
 * @returns the states with their times; `nowMs` is monotonic
 */
export function createAges<S extends Aged>(
  nameOf: (state: S) => string,
): (states: readonly S[], nowMs: number) => readonly Since<S>[] {
  let known = new Map<
    string,
    { readonly state: string; readonly reason: string; readonly sinceMs: number }
  >();
  return (states, nowMs) => {
    const next = states.map((it) => {
      const { state, reason = '' } = it;
      const before = known.get(nameOf(it));
      const same = before?.state === state && before.reason === reason;
      return [nameOf(it), { state, reason, sinceMs: same ? before.sinceMs : nowMs }] as const;
    });
    known = new Map(next);
    return states.map((state) => ({ ...state, sinceMs: known.get(nameOf(state))?.sinceMs }));
  };
}

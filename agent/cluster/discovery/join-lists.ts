import type { Contact } from '../engine/resources.ts';
import { errnoOf } from './broadcaster.ts';
import { afterResolving, type Join, type JoinState, type Resolver, resolveJoin } from './joins.ts';

/** Resolves the static and DNS join lists in the background, repeatedly. */
interface JoinLists {
  /** Resolve those entries that are due. */
  look(joins: readonly Join[]): void;
  /** Why no entry leads anywhere, a line each; none while one of them does, or is being resolved for the first time. */
  failures(): readonly string[];
  /** Until the next entry is due. */
  pauseMs(): number;
}

interface JoinListDeps {
  readonly resolver: Resolver;
  /** Monotonic ms. */
  readonly now: () => number;
  /** In [0, 1), to spread load. */
  readonly random: () => number;
  readonly found: (contact: Contact) => void;
  /** An entry was resolved, or could not be. */
  readonly ended: () => void;
}

const SHORTEST_MS = 100;
const LONGEST_MS = 60_000;

export function createJoinLists({ resolver, now, random, found, ended }: JoinListDeps): JoinLists {
  let joins: readonly Join[] = [];
  const states = new Map<string, JoinState>();
  const resolving = new Set<string>();

  async function resolve(join: Join): Promise<void> {
    const { text, via } = join;
    const state = states.get(text);
    if (resolving.has(text) || (state !== undefined && now() < state.nextMs)) return;
    resolving.add(text);
    const error = await resolveJoin(join, resolver).then((places) => {
      for (const { address, peerPort } of places) found({ address, peerPort, via, heardMs: now() });
      return places.length > 0 ? undefined : 'no address';
    }, errnoOf);
    resolving.delete(text);
    // The settings may have changed meanwhile.
    if (joins.some((one) => one.text === text))
      states.set(text, afterResolving(state, error, now(), random()));
    ended();
  }

  return {
    look(wanted) {
      joins = wanted;
      for (const text of states.keys()) if (!joins.some((join) => join.text === text)) states.delete(text);
      for (const join of joins) void resolve(join);
    },
    failures() {
      const failing = joins.flatMap(({ text }) => {
        const error = states.get(text)?.error;
        return error === undefined ? [] : [`${text}: ${error}`];
      });
      return failing.length < joins.length ? [] : failing;
    },
    pauseMs() {
      const dueMs = joins
        .filter(({ text }) => !resolving.has(text))
        .map(({ text }) => (states.get(text)?.nextMs ?? 0) - now());
      return Math.max(SHORTEST_MS, Math.min(LONGEST_MS, ...dueMs));
    },
  };
}

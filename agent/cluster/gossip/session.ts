import { isDeepStrictEqual } from 'node:util';
import { clock } from '../../base/host.ts';
import type { Member } from '../engine/resources.ts';
import type { SerfSettings } from './config.ts';
import { refusalsIn } from './log-lines.ts';
import { createMemberList } from './member-list.ts';
import { connectSerf, type SerfClient } from './rpc/client.ts';
import type { Endpoint } from './rpc/connection.ts';

/** Reads the state of a running Serf, over a connection that is renewed when it is lost. */
export interface Session {
  /**
   * Connect when needed, set the tags when they differ, and fetch the members that events have named; all when the list is old.
   *
   * @throws AgentError of the RPC; the next call connects again
   */
  refresh(endpoint: Endpoint, self: Pick<SerfSettings, 'id' | 'tags'>, nowMs: number): Promise<void>;
  /** As of the last refresh; sorted by id. */
  readonly members: readonly Member[];
  /** Monotonic ms since which every refresh failed; undefined when the last one did not. */
  readonly silentSinceMs: number | undefined;
  /** Serf has answered since the connection was made. */
  readonly open: boolean;
  /** Something may have changed: the next refresh asks. */
  markStale(): void;
  /** Close the connection, and reset the time of silence. */
  reset(): void;
  /** Serf is being started by us: all that it has said when we connect is news. */
  expectNew(): void;
}

/** Serf repeats the last 512 lines of its log to each new listener: of one that ran before us they are old. */
const REPLAY_MS = 1_000;

/**
 * @param onNews called when a refresh is worth while; must not throw
 * @param onRefusal see {@link refusalsIn}; must not throw
 */
export function createSession(
  onNews: () => void,
  onRefusal: (address: string, reason: string) => void,
): Session {
  let client: SerfClient | undefined;
  let tagsSet: Readonly<Record<string, string>> | undefined;
  const list = createMemberList();
  let silentSinceMs: number | undefined;
  let started = false;

  async function connected(endpoint: Endpoint): Promise<SerfClient> {
    if (client !== undefined && !client.ended.aborted) return client;
    const fresh = await connectSerf(endpoint);
    const quietUntilMs = started ? 0 : clock.monotonicMs() + REPLAY_MS;
    try {
      await fresh.onMemberEvent((_event, about) => {
        for (const { id } of about) list.note(id);
        onNews();
      });
      await fresh.onLog('WARN', (entry) => {
        if (clock.monotonicMs() < quietUntilMs) return;
        for (const { address, reason } of refusalsIn(entry)) onRefusal(address, reason);
      });
    } catch (error) {
      fresh.close();
      throw error;
    }
    fresh.ended.addEventListener('abort', onNews, { once: true });
    client = fresh;
    tagsSet = undefined;
    list.markStale();
    started = false;
    return fresh;
  }

  async function ask(
    endpoint: Endpoint,
    { id: self, tags }: Pick<SerfSettings, 'id' | 'tags'>,
    nowMs: number,
  ): Promise<void> {
    const serf = await connected(endpoint);
    if (!isDeepStrictEqual(tags, tagsSet)) {
      const gone = Object.keys(tagsSet ?? {}).filter((name) => !(name in tags));
      await serf.tags(tags, gone);
      tagsSet = { ...tags };
      list.note(self);
    }
    await list.refresh(serf, self, nowMs);
  }

  function close(): void {
    const old = client;
    client = undefined;
    list.markStale();
    old?.close();
  }

  return {
    refresh: async (endpoint, self, nowMs) => {
      try {
        await ask(endpoint, self, nowMs);
        silentSinceMs = undefined;
      } catch (error) {
        silentSinceMs ??= nowMs;
        close();
        throw error;
      }
    },
    get members() {
      return list.now();
    },
    get silentSinceMs() {
      return silentSinceMs;
    },
    get open() {
      return client !== undefined && !client.ended.aborted;
    },
    markStale: list.markStale,
    reset: () => {
      close();
      silentSinceMs = undefined;
    },
    expectNew: () => {
      started = true;
    },
  };
}

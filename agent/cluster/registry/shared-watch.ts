import type { KeyValue, WatchNews } from '../etcd/types.ts';

/** Passes the news of the registry's watch on. A watch of their own would bring each beat of a role twice. */
export interface SharedWatch {
  /** @param entries the whole copy, with these news; it may change in place until the next call */
  tell(news: WatchNews, entries: ReadonlyMap<string, KeyValue>): void;
  /** The keys below a prefix within the registry's, from their present values on. */
  watch(prefix: string, options: { readonly prefix: true }, signal: AbortSignal): AsyncIterable<WatchNews>;
}

export function createSharedWatch(): SharedWatch {
  const listeners = new Set<(news: WatchNews) => void>();
  let last: { readonly entries: ReadonlyMap<string, KeyValue>; readonly revision: string } | undefined;
  return {
    tell(news, entries) {
      last = { entries, revision: news.revision };
      for (const listener of listeners) listener(news);
    },
    async *watch(prefix, _options, signal) {
      const queue: WatchNews[] = [];
      let wake = () => {};
      const end = () => wake();
      const listener = (news: WatchNews) => {
        const part = below(prefix, news);
        if (part === undefined) return;
        queue.push(part);
        wake();
      };
      if (last) listener({ kind: 'reset', kvs: [...last.entries.values()], revision: last.revision });
      listeners.add(listener);
      signal.addEventListener('abort', end);
      try {
        while (!signal.aborted) {
          const news = queue.shift();
          if (news !== undefined) yield news;
          else await new Promise<void>((resolve) => (wake = resolve));
        }
      } finally {
        listeners.delete(listener);
        signal.removeEventListener('abort', end);
      }
    },
  };
}

/** Undefined for events that all concern other keys. Pure. */
function below(prefix: string, news: WatchNews): WatchNews | undefined {
  if (news.kind === 'reset') return { ...news, kvs: news.kvs.filter(({ key }) => key.startsWith(prefix)) };
  const events = news.events.filter(({ kv }) => kv.key.startsWith(prefix));
  return events.length === 0 ? undefined : { ...news, events };
}

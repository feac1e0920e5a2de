import { isExpected } from '../../base/errors.ts';
import { clock } from '../../base/host.ts';
import type { Log } from '../../base/log.ts';
import { KEYS, PREFIX } from '../../base/records/keys.ts';
import { VALUE_LIMIT } from '../../base/records/records.ts';
import type { EtcdClient, KeyValue, WatchNews } from '../etcd/types.ts';
import type { SharedWatch } from './shared-watch.ts';

/** A copy of the keys below a prefix, kept by one watch, which detects missed changes. */
export interface Mirror {
  /** Undefined until the first news. */
  readonly entries: ReadonlyMap<string, KeyValue> | undefined;
  /** Greater after each change, signs of life of role holders excepted. */
  readonly version: number;
  close(): Promise<void>;
}

/** More keys than any cluster that we serve has; beyond it new ones are not looked at. */
const KEYS_LIMIT = 50_000;

/** What each node writes when it joins: a burst of it may wait. */
const OF_NODES = [KEYS.node(''), KEYS.address(''), KEYS.name('')];

/** @param changed called after each change, signs of life of role holders excepted */
export function createMirror(
  client: Pick<EtcdClient, 'watch'>,
  log: Pick<Log, 'error'>,
  changed: (isUrgent: boolean) => void,
  shared?: Pick<SharedWatch, 'tell'>,
): Mirror {
  const stop = new AbortController();
  let entries: Map<string, KeyValue> | undefined;
  let version = 0;

  const take = (news: WatchNews) => {
    const quiet = onlyBeats(entries, news);
    entries = applyNews(entries, news);
    shared?.tell(news, entries);
    if (quiet) return;
    version += 1;
    changed(
      news.kind === 'reset' || !news.events.every(({ kv }) => OF_NODES.some((it) => kv.key.startsWith(it))),
    );
  };

  const follow = async (): Promise<void> => {
    while (!stop.signal.aborted) {
      try {
        for await (const news of client.watch(PREFIX, { prefix: true }, stop.signal)) take(news);
      } catch (error) {
        // The client says that it never throws for a lost connection; should it, begin again all the same.
        if (!isExpected(error, 'etcd.'))
          log.error('internal error in the registry', { reason: String(error) });
      }
      await clock.pause(1_000, stop.signal);
    }
  };

  const running = follow();
  return {
    get entries() {
      return entries;
    },
    get version() {
      return version;
    },
    close: async () => {
      stop.abort();
      await running;
    },
  };
}

/** Signs of life of role holders: they come every two seconds and change nothing that the registry shows. Pure. */
function onlyBeats(before: ReadonlyMap<string, KeyValue> | undefined, news: WatchNews): boolean {
  if (news.kind === 'reset') return false;
  return news.events.every(
    ({ type, kv }) =>
      type === 'put' &&
      kv.key.startsWith(KEYS.role('')) &&
      before?.get(kv.key)?.createRevision === kv.createRevision,
  );
}

/** The copy after some news; changes it in place, but for a reset. Values that are too large keep their key only. */
function applyNews(before: Map<string, KeyValue> | undefined, news: WatchNews): Map<string, KeyValue> {
  const after = news.kind === 'reset' || before === undefined ? new Map<string, KeyValue>() : before;
  const put = (kv: KeyValue) => {
    if (!after.has(kv.key) && after.size >= KEYS_LIMIT) return;
    after.set(kv.key, kv.value.length > VALUE_LIMIT ? { ...kv, value: '' } : kv);
  };
  if (news.kind === 'reset') news.kvs.forEach(put);
  else {
    for (const { type, kv } of news.events) {
      if (type === 'delete') after.delete(kv.key);
      else put(kv);
    }
  }
  return after;
}

import { clock } from '../../base/host.ts';
import { rank, shareOf } from './endpoints.ts';
import { EtcdError } from './types.ts';

/** Remembers which endpoints answered recently, and tries others when one does not. */
export interface Failover {
  /**
   * Run one call at the endpoints in turn. A write that may have been applied is never repeated.
   *
   * @throws EtcdError the most telling failure
   */
  run<T>(kind: 'read' | 'write', act: (endpoint: string, timeoutMs: number) => Promise<T>): Promise<T>;
  /** The endpoints, best first. */
  ranked(): string[];
  failed(endpoint: string): void;
  worked(endpoint: string): void;
  /** Whether its last call failed, and that of another endpoint did not. */
  isSuspect(endpoint: string): boolean;
  /** Called when that may have changed, by any client with the same suspects, until the returned function is called. */
  onSuspects(call: () => void): () => void;
}

/** Between two rounds over all endpoints while there is no leader. */
const ROUND_MS = 150;

/** A machine that lost its power takes a write and says nothing: probe one that has been silent for so long. */
const FRESH_MS = 5_000;

const listenersOf = new WeakMap<Set<string>, Set<() => void>>();

/** @param probe a read that changes nothing */
export function createFailover(
  endpoints: () => readonly string[],
  callMs: () => number,
  probe: (endpoint: string, timeoutMs: number) => Promise<unknown>,
  suspects: Set<string> = new Set(),
): Failover {
  const failures = new Map<string, number>();
  const successes = new Map<string, number>();
  const isFresh = (endpoint: string) =>
    clock.monotonicMs() - (successes.get(endpoint) ?? Number.NEGATIVE_INFINITY) < FRESH_MS;
  const listeners = listenersOf.getOrInsert(suspects, new Set());
  const tell = () => {
    for (const call of [...listeners]) call();
  };
  const self: Failover = {
    onSuspects: (call) => {
      listeners.add(call);
      return () => listeners.delete(call);
    },
    ranked: () => {
      const listed = endpoints();
      for (const times of [failures, successes])
        for (const known of [...times.keys()]) if (!listed.includes(known)) times.delete(known);
      return rank(listed, failures, clock.monotonicMs());
    },
    isSuspect: (endpoint) => suspects.has(endpoint) && endpoints().some((other) => !suspects.has(other)),
    failed: (endpoint) => {
      suspects.add(endpoint);
      failures.set(endpoint, clock.monotonicMs());
      tell();
    },
    worked: (endpoint) => {
      if (suspects.delete(endpoint)) tell();
      failures.delete(endpoint);
      successes.set(endpoint, clock.monotonicMs());
    },
    run: async (kind, act) => {
      const startMs = clock.monotonicMs();
      const timeoutMs = callMs();
      const leftMs = () => startMs + timeoutMs - clock.monotonicMs();
      let telling: EtcdError | undefined;
      for (;;) {
        const round = self.ranked();
        let electing = false;
        for (const [at, endpoint] of round.entries()) {
          const share = shareOf(leftMs(), round.length - at);
          if (leftMs() <= 0) break;
          let tried = kind;
          try {
            if (kind === 'write' && round.length > 1 && !isFresh(endpoint)) {
              tried = 'read';
              await probe(endpoint, share);
              self.worked(endpoint);
              // A starved process sees the answer late. A write without time would fail with an unknown outcome.
              if (leftMs() <= 0) throw outOfTime();
              tried = kind;
            }
            const result = await act(endpoint, kind === 'read' ? share : leftMs());
            self.worked(endpoint);
            return result;
          } catch (cause) {
            if (!(cause instanceof EtcdError)) throw cause;
            const mayGoOn = cause.elsewhere === 'any' || (tried === 'read' && cause.elsewhere === 'reads');
            if (cause.elsewhere !== 'none') self.failed(endpoint);
            if (!mayGoOn) throw tried === 'read' ? certain(cause) : cause;
            electing ||= cause.code === 'etcd.no-leader';
            telling = moreTelling(telling, cause);
          }
        }
        if (telling === undefined) throw nowhere();
        // An election takes a second or two; a longer one is a lost quorum, which the caller should know.
        if (!electing || leftMs() < timeoutMs / 2) throw certain(telling);
        await clock.pause(ROUND_MS);
      }
    },
  };
  return self;
}

const TELLING = ['etcd.rejected', 'etcd.permission', 'etcd.no-leader', 'etcd.timeout', 'etcd.unreachable'];

function moreTelling(a: EtcdError | undefined, b: EtcdError): EtcdError {
  if (a === undefined) return b;
  return TELLING.indexOf(b.code) < TELLING.indexOf(a.code) ? b : a;
}

/** Nothing was written, whatever became of the attempts. */
function certain(error: EtcdError): EtcdError {
  if (!error.outcomeUnknown) return error;
  const { code, message, evidence, fix } = error;
  return new EtcdError({ code, message, evidence, fix, cause: error, elsewhere: error.elsewhere });
}

function outOfTime(): EtcdError {
  return new EtcdError({ code: 'etcd.timeout', message: 'etcd did not answer in time', elsewhere: 'none' });
}

function nowhere(): EtcdError {
  return new EtcdError({
    code: 'etcd.unreachable',
    message: 'no etcd endpoint is known yet',
  });
}

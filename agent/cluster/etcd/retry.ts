import { clock } from '../../base/host.ts';
import { EtcdError } from './types.ts';

/** What a restart or an election of etcd causes. */
const PASSING = ['etcd.unreachable', 'etcd.timeout', 'etcd.no-leader'];
const PAUSE_MS = 200;

/** Whether a retry may succeed. The gateway of a member that stops fails with texts that etcd does not document. */
export function isPassing(error: unknown): error is EtcdError {
  return error instanceof EtcdError && (PASSING.includes(error.code) || error.outcomeUnknown);
}

/**
 * Retry a call of etcd until it answers.
 *
 * @param call must be harmless to repeat
 * @throws its last error, once `limitMs` have passed
 */
export async function outlast<T>(
  call: () => Promise<T>,
  limitMs: number,
  mayPass: (error: unknown) => boolean = isPassing,
): Promise<T> {
  const endMs = clock.monotonicMs() + limitMs;
  for (;;) {
    try {
      return await call();
    } catch (error) {
      if (!mayPass(error) || clock.monotonicMs() >= endMs) throw error;
      await clock.pause(PAUSE_MS);
    }
  }
}

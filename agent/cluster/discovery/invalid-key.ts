import { peerTls } from '../../base/host.ts';
import type { Controller, Outcome } from '../engine/controller.ts';

/** As often as the other side logs the same refusal. */
const PAUSE_MS = 60_000;
const TIMEOUT_MS = 5_000;
const MOST_CALLS = 32;

/**
 * Contacts the machines of `discovery.join` with an invalid key, so that they log the refusal: beacons do not leave
 * the LAN. It sends and reads nothing: the connection ends with the handshake, even if a machine accepts the key.
 */
export function invalidKeyController(): Controller {
  return {
    name: 'invalid-key',
    inputs: ['facts', 'contacts'],
    outputs: [],
    timeoutMs: 2 * TIMEOUT_MS,
    async reconcile(view, signal): Promise<Outcome> {
      const refusedKey = view.get('facts')?.refusedKey;
      if (refusedKey === undefined) return {};
      const named = (view.get('contacts') ?? []).filter(({ via }) => via === 'join' || via === 'dns');
      const { fingerprint, proof } = refusedKey;
      // The result does not matter: the refusing node informs its operator, and the status of this node has the
      // reason.
      await Promise.allSettled(
        named.slice(0, MOST_CALLS).map(({ address, peerPort }) =>
          peerTls.call({
            address,
            port: peerPort,
            identity: `key:${fingerprint}`,
            key: proof,
            body: () => {
              throw new Error('cannot send a request with an invalid key');
            },
            answerBytes: 0,
            timeoutMs: TIMEOUT_MS,
            signal,
          }),
        ),
      );
      return { againMs: PAUSE_MS, restMs: named.length === 0 ? 0 : PAUSE_MS };
    },
  };
}

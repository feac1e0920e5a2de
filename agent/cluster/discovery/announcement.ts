import type { Settings } from '../../base/config/settings.ts';
import type { RefusedKey } from '../../node/identity/refused-key.ts';
import {
  type BeaconClaim,
  type BeaconKey,
  claimOf,
  decodeBeacon,
  encodeBeacon,
  type Heard,
  refusedBeacon,
} from './beacon.ts';

interface Announcer {
  readonly id: string;
  readonly instance: string;
  readonly settings: Settings;
  /** UUID of the cluster that the node is in. */
  readonly genesis: string | undefined;
  /** The one to send with. */
  readonly key: BeaconKey | undefined;
  readonly refusedKey: RefusedKey | undefined;
}

/** A node that waits for enrolment listens and asks, but does not announce itself. Pure. */
export function announcementOf(node: Announcer): Buffer | undefined {
  const { id, instance, settings, genesis, key, refusedKey } = node;
  if (key === undefined) return refusedKey && refusedBeacon(refusedKey, id, instance);
  const [peerPort, gossipPort] = [settings.discovery.port, settings.gossip.port];
  return encodeBeacon({ id, instance, peerPort, gossipPort, genesis }, key);
}

/** What follows from a beacon; several things may, or nothing. */
interface Judged {
  /** It was sent with a key that we do not hold: a place to ask for it. */
  readonly hint?: BeaconClaim | undefined;
  readonly refused?: NonNullable<Heard>['refused'];
  /** Of another node with our key. */
  readonly beacon?: NonNullable<Heard>['beacon'];
}

/** @param instance of this run of the agent: our own beacons come back. Pure. */
export function judgeBeacon(bytes: Buffer, keys: readonly BeaconKey[], instance: string): Judged {
  const heard = decodeBeacon(bytes, keys);
  const claim = heard?.refused?.code === 'other-key' ? claimOf(bytes) : undefined;
  const hint = claim?.instance === instance ? undefined : claim;
  // Without a key, every sender is a stranger.
  if (heard === undefined || keys.length === 0) return { hint };
  if (heard.refused !== undefined) return { hint, refused: heard.refused };
  return heard.beacon.instance === instance ? {} : { beacon: heard.beacon };
}

import type { PskRequest } from '../../../base/host/peer-tls.ts';
import type { peerTls } from '../../../base/host.ts';
import type { Log } from '../../../base/log.ts';
import type { Card } from '../../../base/records/card.ts';
import type { SignedCard } from '../../../base/records/signed-card.ts';
import type { Identity } from '../../../node/identity/identity.ts';
import type { Standing } from '../clones.ts';
import type { DiscoveryKey } from '../cluster-keys.ts';
import type { Refusals } from '../refusals.ts';
import type { Refused } from './envelope.ts';

/** Who is at the other end, proven on this connection. */
export interface Peer {
  readonly id: string;
  /** Absent when it enrols with a token. */
  readonly card?: Card | undefined;
  readonly signed?: SignedCard | undefined;
  readonly hash?: string | undefined;
  /** The IP address that it has here. */
  readonly address: string;
  readonly standing: Standing;
  /** The enrolment token by which it came in, when it holds no cluster key. */
  readonly token?: string | undefined;
  /** Fingerprint of the replaced cluster key by which it came in, to ask for the new one. */
  readonly replacedKey?: string | undefined;
}

/** @param keep on a connection that `open` made: what answers all that follows */
export type Handler = (peer: Peer, body: unknown, keep?: PskRequest['keep']) => Promise<unknown>;

export interface Target {
  /** An IP address. */
  readonly address: string;
  readonly port: number;
}

/** A token as its holder uses it to enrol. */
interface TokenKey {
  readonly id: string;
  /** 32 bytes derived from the token's secret. */
  readonly key: Uint8Array;
}

export type Called =
  | { readonly answer: unknown; readonly peer: Peer; readonly refused?: never; readonly failed?: never }
  /** Refused by them, or by us; `refused.code` is stable. */
  | { readonly refused: Refused; readonly answer?: never; readonly peer?: never; readonly failed?: never }
  /** Connection refused, no answer in time, or an invalid one. */
  | { readonly failed: string; readonly answer?: never; readonly peer?: never; readonly refused?: never };

/** What the channel needs to know at each moment. */
export interface ChannelSelf {
  readonly identity: Identity;
  /** Until it is made, only an enrolment is possible. */
  readonly card?: SignedCard | undefined;
  /** Newest first; several during a rotation, none before an enrolment. */
  readonly keys: readonly DiscoveryKey[];
  readonly tokens: readonly TokenKey[];
  /** Cluster keys that were replaced lately: good for asking for the new one, and for nothing else. */
  readonly retired?: readonly Pick<DiscoveryKey, 'fingerprint' | 'channel'>[] | undefined;
  readonly evicted: ReadonlySet<string>;
  /** Of the mesh. */
  readonly range: string;
}

export type Transport = Pick<typeof peerTls, 'serve' | 'call' | 'open'>;

export interface ChannelDeps {
  readonly log: Log;
  readonly refusals: Refusals;
  readonly self: () => ChannelSelf | undefined;
  readonly standing: () => Standing;
  /** A run with our own identity and another instance has proved itself; the standing is ours as it was sent. */
  readonly metOurself: (own: Standing, other: Standing, address: string) => 'keeps' | 'yields';
  /** A member told us that our identity is in use at this address; it is not proven. */
  readonly toldDuplicate: (address: string, by: string) => void;
  /** The final check of an authenticated peer, on both sides; `undefined` accepts it. */
  readonly admit: (peer: Peer) => Promise<Refused | undefined>;
  /** Whether the card of a member names this address: places are kept for those. */
  readonly isKnown?: ((address: string) => boolean) | undefined;
  readonly timeoutMs?: number;
  /** In place of TLS, where many nodes share a process. */
  readonly transport?: Transport | undefined;
}

export interface CallOptions {
  readonly signal?: AbortSignal | undefined;
  /** Call with an enrolment token in place of the cluster key. */
  readonly token?: TokenKey | undefined;
  /** Call with the cluster key of this fingerprint, which others may have replaced. Proves our identity, shows no card. */
  readonly replaced?: string | undefined;
  /** Shorter than the usual 5 s. */
  readonly timeoutMs?: number | undefined;
}

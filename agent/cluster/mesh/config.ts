import type { PlannedPeer } from './peers.ts';

/** What WireGuard itself knows of a peer. */
type ConfiguredPeer = Pick<PlannedPeer, 'publicKey' | 'allowedIps' | 'endpoint' | 'keepalive'>;

/** What the interface shall be. */
export interface MeshConfig {
  /** base64; a secret. */
  readonly privateKey: string;
  readonly port: number;
  readonly peers: readonly ConfiguredPeer[];
}

/** What `wg show wg0 dump` says. */
export interface Dump {
  readonly publicKey: string | undefined;
  readonly port: number;
  readonly peers: readonly DumpedPeer[];
}

export interface DumpedPeer {
  readonly publicKey: string;
  readonly endpoint: string | undefined;
  /** Sorted. */
  readonly allowedIps: readonly string[];
  /** Seconds since 1970 by the wall clock; undefined when there was none. */
  readonly handshake: number | undefined;
  readonly received: number;
  readonly sent: number;
  readonly keepalive: number | undefined;
}

/**
 * The file for `wg syncconf`, always whole: a file without [Interface] clears the private key, one without a peer
 * removes it. See wg(8).
 */
export function renderConfig({ privateKey, port, peers }: MeshConfig): string {
  const lines = ['[Interface]', `PrivateKey = ${privateKey}`, `ListenPort = ${port}`];
  for (const { publicKey, allowedIps, endpoint, keepalive } of peers) {
    lines.push('', '[Peer]', `PublicKey = ${publicKey}`, `AllowedIPs = ${allowedIps.join(', ')}`);
    if (endpoint !== undefined) lines.push(`Endpoint = ${endpoint}`);
    if (keepalive !== undefined) lines.push(`PersistentKeepalive = ${keepalive}`);
  }
  return `${lines.join('\n')}\n`;
}

/** Read `wg show INTERFACE dump`; the private and the pre-shared keys in it are not kept. Pure. */
export function parseDump(text: string): Dump {
  const [first = '', ...rest] = text.split('\n').filter((line) => line !== '');
  const [, publicKey = '', port = ''] = first.split('\t');
  return {
    publicKey: known(publicKey),
    port: Number(port) || 0,
    peers: rest.flatMap((line) => {
      const [key, , endpoint, allowedIps, handshake, received, sent, keepalive] = line.split('\t');
      if (key === undefined || keepalive === undefined) return [];
      return {
        publicKey: key,
        endpoint: known(endpoint ?? ''),
        allowedIps: (known(allowedIps ?? '')?.split(',') ?? []).sort(),
        handshake: Number(handshake) || undefined,
        received: Number(received) || 0,
        sent: Number(sent) || 0,
        keepalive: Number(keepalive) || undefined,
      };
    }),
  };
}

/** What `wg set` must do to the peers. */
export interface PeerChanges {
  readonly changed: readonly ConfiguredPeer[];
  /** Public keys. */
  readonly removed: readonly string[];
}

/** More go into one file: arguments are limited. */
const MOST_CHANGES = 64;

/**
 * What WireGuard needs. Compared with its own report, so that changes by others are corrected, and a restarted agent
 * changes nothing. Pure.
 *
 * @returns undefined for nothing; `all` for the whole configuration
 */
export function changesFor(
  dump: Dump,
  publicKey: string,
  { port, peers }: Omit<MeshConfig, 'privateKey'>,
): PeerChanges | 'all' | undefined {
  if (dump.publicKey !== publicKey || dump.port !== port) return 'all';
  const left = new Map(dump.peers.map((peer) => [peer.publicKey, peer]));
  const changed = peers.filter((peer) => {
    const there = left.get(peer.publicKey);
    left.delete(peer.publicKey);
    return (
      there === undefined ||
      there.keepalive !== peer.keepalive ||
      (peer.endpoint !== undefined && there.endpoint !== peer.endpoint) ||
      there.allowedIps.join() !== peer.allowedIps.join()
    );
  });
  const count = changed.length + left.size;
  if (count === 0) return undefined;
  return count > MOST_CHANGES ? 'all' : { changed, removed: [...left.keys()] };
}

/** The arguments of `wg set INTERFACE`. The allowed IPs replace those of the peer. Pure. */
export function renderChanges({ changed, removed }: PeerChanges): string[] {
  return [
    ...removed.flatMap((publicKey) => ['peer', publicKey, 'remove']),
    ...changed.flatMap(({ publicKey, allowedIps, endpoint, keepalive = 'off' }) => [
      ...['peer', publicKey, 'allowed-ips', allowedIps.join(','), 'persistent-keepalive', `${keepalive}`],
      ...(endpoint === undefined ? [] : ['endpoint', endpoint]),
    ]),
  ];
}

/** The dump after the update: handshakes stay. Pure. */
export function afterTelling(
  dump: Dump,
  publicKey: string,
  { port, peers }: Omit<MeshConfig, 'privateKey'>,
): Dump {
  const seen = new Map(dump.peers.map((peer) => [peer.publicKey, peer]));
  return {
    publicKey,
    port,
    peers: peers.map(({ publicKey, allowedIps, endpoint, keepalive }) => {
      const { handshake, received = 0, sent = 0, endpoint: known } = seen.get(publicKey) ?? {};
      return { publicKey, allowedIps, endpoint: endpoint ?? known, handshake, received, sent, keepalive };
    }),
  };
}

/**
 * The planned peers and those that WireGuard still has from an earlier run of the agent: while the cards of other
 * nodes are being found again, etcd's connections through the mesh must not break. Pure.
 *
 * @param forgotten keys of nodes that are known and are no peers for a reason
 */
export function withRetained(
  planned: readonly PlannedPeer[],
  dump: Dump,
  forgotten: ReadonlySet<string>,
): ConfiguredPeer[] {
  const keys = new Set([...forgotten, ...planned.map(({ publicKey }) => publicKey)]);
  const taken = new Set(planned.flatMap(({ allowedIps }) => allowedIps));
  const retained = dump.peers
    .filter(({ publicKey }) => !keys.has(publicKey))
    .map((peer) => ({ ...peer, allowedIps: peer.allowedIps.filter((ip) => !taken.has(ip)) }))
    .filter(({ allowedIps }) => allowedIps.length > 0);
  return [...planned, ...retained];
}

function known(word: string): string | undefined {
  return word === '(none)' || word === '' ? undefined : word;
}

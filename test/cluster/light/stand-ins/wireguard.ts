/** Stand-in for the WireGuard device: it keeps its peers, and each answers at once. Mesh addresses are on loopback. */
import type { Dump } from '../../../../agent/cluster/mesh/config.ts';
import type { Wireguard } from '../../../../agent/cluster/mesh/wireguard.ts';

export function createWireguardStandIn(): Wireguard {
  const traffic = () => ({ handshake: Math.floor(Date.now() / 60_000) * 60, received: 0, sent: 0 });
  let dump: Dump = { publicKey: undefined, port: 0, peers: [] };
  return {
    async ensure({ publicKey }) {
      dump = { ...dump, publicKey };
      return 'kernel';
    },
    dump: async () => ({ ...dump, peers: dump.peers.map((peer) => ({ ...peer, ...traffic() })) }),
    async configure({ port, peers }) {
      dump = { ...dump, port, peers: peers.map((peer) => ({ ...peer, ...traffic() })) };
    },
    holdAddress: async () => {},
    releaseAddress: async () => {},
    tearDown: async () => {},
  };
}

import { defineLayer } from '../folder.ts';

/**
 * Gossip and the encrypted mesh. The kernel has WireGuard; wireguard-go serves where it has not.
 *
 * - /usr/local/bin/serf: `serf members` works for root, by sudo, and in `ssh node serf ...`, none of which reads /etc/profile.d.
 */
export const mesh = defineLayer(new URL('./files', import.meta.url), {
  name: 'mesh',
  summary: 'Serf and WireGuard, with their units',
  packages: { all: ['serf', 'wireguard-go', 'wireguard-tools'] },
  modules: ['nf_tables', 'nft_ct', 'nft_limit', 'nft_reject_inet'],
  programs: ['/bin/bash', 'cat', 'ip', 'nft', 'sh', 'wg'],
  // The agent starts Serf with the cluster's key; a second one without a key must never run. Likewise the rules
  // of nftables.service would replace ours.
  units: [
    { unit: 'serf.service', state: 'masked' },
    { unit: 'nftables.service', state: 'masked' },
  ],
  users: ['clusteros-serf', 'clusteros-wireguard'],
});

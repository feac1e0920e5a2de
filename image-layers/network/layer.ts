import { defineLayer } from '../folder.ts';

/** The machine's own interfaces: DHCP, unless the seed says otherwise. */
export const network = defineLayer(new URL('./files', import.meta.url), {
  name: 'network',
  summary: 'addresses on the LAN',
  // wpa_supplicant serves 802.1X on a cable too.
  packages: { all: ['netplan.io', 'wpasupplicant'] },
  modules: ['8021q', 'bonding', 'bridge'],
  units: [
    { unit: 'clusteros-network.service', state: 'enabled', wantedBy: 'sysinit.target' },
    { unit: 'systemd-networkd.service', state: 'enabled', wantedBy: 'multi-user.target' },
    // A node without a cable must not wait for the network, nor count as degraded for it.
    { unit: 'systemd-networkd-wait-online.service', state: 'masked' },
    // netplan starts one for each interface that needs it.
    { unit: 'wpa_supplicant.service', state: 'disabled', wantedBy: 'multi-user.target' },
  ],
});

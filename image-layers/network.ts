import type { Layer } from './layer.ts';

/** The machine's own interfaces: DHCP, unless the seed says otherwise. */
export const network: Layer = {
  name: 'network',
  summary: 'addresses on the LAN',
  // wpa_supplicant serves 802.1X on a cable too.
  packages: { all: ['netplan.io', 'wpasupplicant'] },
  files: [
    {
      path: '/etc/systemd/network/80-clusteros-ethernet.network',
      mode: 0o644,
      text: `# Every wired interface asks for an address. A seed's network-config comes first (10-cloud-init-*).
[Match]
Type=ether
Kind=!*

[Network]
DHCP=yes
IPv6AcceptRA=yes
LinkLocalAddressing=yes
`,
    },
  ],
  links: [],
  units: [
    { unit: 'systemd-networkd.service', state: 'enabled', wantedBy: 'multi-user.target' },
    // A node without a cable must not wait for the network, nor count as degraded for it.
    { unit: 'systemd-networkd-wait-online.service', state: 'masked' },
    // netplan starts one for each interface that needs it.
    { unit: 'wpa_supplicant.service', state: 'disabled', wantedBy: 'multi-user.target' },
  ],
  removes: [],
};

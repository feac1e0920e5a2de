import { KEPT_NETWORK_CONFIG } from '../agent/node/seed/names.ts';
import { CLOUD_SEED } from '../firstboot/cloud-config.ts';
import { AGENT_PATH } from './agent.ts';
import type { Layer } from './layer.ts';

const APPLY = '/usr/lib/clusteros/apply-network-config';

/** The machine's own interfaces: DHCP, unless the seed says otherwise. */
export const network: Layer = {
  name: 'network',
  summary: 'addresses on the LAN',
  // wpa_supplicant serves 802.1X on a cable too.
  packages: { all: ['netplan.io', 'wpasupplicant'] },
  modules: ['8021q', 'bonding', 'bridge'],
  files: [
    {
      path: '/etc/systemd/network/80-clusteros-ethernet.network',
      mode: 0o644,
      text: `# Every wired interface asks for an address, unless netplan has a file for it (10-netplan-*).
[Match]
Type=ether
# No bond, VLAN or bridge.
Kind=!*

[Network]
DHCP=yes
IPv6AcceptRA=yes
LinkLocalAddressing=yes
`,
    },
    {
      path: APPLY,
      mode: 0o755,
      text: `#!/bin/sh
# Gives the seed's network-config to netplan. The machine keeps a copy, which outlives the seed and the image. What is
# refused leaves DHCP in place, and its cause where the agent finds it.
set -eu
umask 077
seed=${CLOUD_SEED}
kept=${KEPT_NETWORK_CONFIG}
own=/etc/netplan/50-clusteros.yaml
refused=/run/clusteros/network-refused
taken='# Taken by apply-network-config.'

# Without starting a program: most seeds leave it to DHCP.
says_nothing() {
  [ -f "$1" ] || return 0
  while IFS= read -r line || [ -n "$line" ]; do
    case $line in '' | '#'* | 'version: 2' | 'ethernets: {}') ;; *) return 1 ;; esac
  done <"$1"
}
begins_with() { [ -f "$1" ] && IFS= read -r line <"$1" && [ "$line" = "$2" ]; }
has_files() { set -- /etc/netplan/*.yaml && [ -e "$1" ]; }
# Whole or not at all.
put() { cat >"$1.new" && sync -d "$1.new" && mv "$1.new" "$1"; }
refuse() {
  printf '%s\\n' "$@" | grep . >$refused
  sed 's/^/clusteros: refused: /' $refused >&2
}
generate() {
  said=$(umask 022 && netplan generate 2>&1) && return
  # Only the line with the cause: the next ones quote the file, which may hold passwords.
  said=$(printf '%s\\n' "$said" | grep -v WARNING | grep -m 1 -E 'Error in|ERROR|Invalid YAML|^[^ ]+: ' |
    sed "s/key '[^']\\{30,\\}'/key/")
  said="netplan: \${said:-failed; see: sudo netplan generate}"
  return 1
}

says_nothing $seed/network-config && [ ! -e $kept ] && ! has_files && exit 0

if [ -d $seed ] && ! begins_with $seed/network-config "$taken"; then
  says_nothing $seed/network-config && : >$seed/network-config
  # Only a changed seed replaces the copy, which an administrator may have corrected.
  if ! cmp -s $seed/network-config $kept.seed; then
    put $kept <$seed/network-config
    put $kept.seed <$seed/network-config
  fi
  # cloud-init would write a second configuration, even without a file.
  printf '%s\\nversion: 2\\nethernets: {}\\n' "$taken" >$seed/network-config
fi

mkdir -p -m 0755 /etc/netplan /run/clusteros
rm -f $refused
mistakes= changed=
if [ -e $kept ]; then
  head="# Made from $kept: edit that file. $(sha256sum <$kept | cut -c 1-16)"
  if says_nothing $kept; then
    rm -f $own
  elif ! begins_with $own "$head"; then
    changed=yes
    rm -f $own
    if text=$(${AGENT_PATH} netplan $kept 2>$refused.new); then
      printf '%s\\n%s\\n' "$head" "$text" | put $own
    fi
    mistakes=$(sed 's/^node-agent: //' $refused.new)
    rm $refused.new
    [ -e $own ] || refuse "\${mistakes:-cannot read $kept}"
  fi
fi
if ! generate; then
  [ -e $refused ] || refuse "$mistakes" "$said"
  if [ -n "$changed" ]; then
    rm -f $own
    generate || rm -rf /run/systemd/network/10-netplan-*
  fi
fi

# netplan before 1.0.1 lets everybody read the keys of WireGuard.
if grep -qs -e PrivateKey= -e PresharedKey= /run/systemd/network/*.netdev; then
  chgrp systemd-network /run/systemd/network
  chmod 0750 /run/systemd/network
fi
# udev has seen the interfaces before there were new names and settings for them.
udevadm control --reload
udevadm trigger --action=add --subsystem-match=net --settle
# For the agent, which says which of them the machine lacks. Neither patterns, nor what networkd has yet to create.
for file in /run/systemd/network/10-netplan-*.network; do
  [ -e "\${file%.network}.netdev" ] || grep -sx 'Name=[^*?[ ]*' "$file" || true
done | cut -d = -f 2 >/run/clusteros/network-cards
# Such as wpa_supplicant: from 1.2 on, netplan leaves them to the next start.
for unit in /run/systemd/generator.late/netplan-*.service; do
  [ ! -e "$unit" ] || systemctl start --no-block "\${unit##*/}"
done
`,
    },
    {
      path: '/etc/systemd/system/clusteros-network.service',
      mode: 0o644,
      text: `[Unit]
Description=Apply the network-config of the seed
DefaultDependencies=no
ConditionVirtualization=!container
ConditionPathExists=|${CLOUD_SEED}/network-config
ConditionPathExists=|${KEPT_NETWORK_CONFIG}
ConditionPathExistsGlob=|/etc/netplan/*.yaml
After=clusteros-seed.service local-fs.target systemd-udevd.service netplan-configure.service
Before=clusteros-user-data.service cloud-init-main.service cloud-init-local.service
Before=systemd-networkd.service sysinit.target shutdown.target
Conflicts=shutdown.target

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=${APPLY}
# A machine must start, whatever becomes of this.
TimeoutStartSec=10min

[Install]
WantedBy=sysinit.target
`,
    },
  ],
  links: [],
  units: [
    { unit: 'clusteros-network.service', state: 'enabled', wantedBy: 'sysinit.target' },
    { unit: 'systemd-networkd.service', state: 'enabled', wantedBy: 'multi-user.target' },
    // A node without a cable must not wait for the network, nor count as degraded for it.
    { unit: 'systemd-networkd-wait-online.service', state: 'masked' },
    // netplan starts one for each interface that needs it.
    { unit: 'wpa_supplicant.service', state: 'disabled', wantedBy: 'multi-user.target' },
  ],
  removes: [],
};

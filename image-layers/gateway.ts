import { ANNOUNCE } from '../agent/workloads/gateway/lan-address.ts';
import type { Layer, LayerFile } from './layer.ts';
import { SANDBOX } from './sandbox.ts';

/** What the LAN reaches of the cluster, on every node. */
export const gateway: Layer = {
  name: 'gateway',
  summary: 'HAProxy, for the services that the settings expose to the LAN',
  packages: { all: ['haproxy', 'iputils-arping', 'libndp-tools'] },
  files: [
    {
      path: ANNOUNCE,
      mode: 0o755,
      text: `#!/bin/sh
# announce-address LINK ADDRESS: tells the LAN every two seconds that the IPv6 address is here, as long as it is.
set -eu
while :; do
  [ -z "$(ip address show dev "$1" to "$2")" ] || ndptool --msg-type=na --unsolicited --ifname="$1" --target="$2" send
  sleep 2
done
`,
    },
    {
      path: '/etc/systemd/system/clusteros-node-gateway.service',
      mode: 0o644,
      text: `[Unit]
Description=Cluster-OS gateway from the LAN (HAProxy)
Documentation=man:haproxy(1)
# Started by node-agent.service when the settings expose something, and not stopped with it.
ConditionPathExists=/run/clusteros/gateway/haproxy.cfg
StartLimitIntervalSec=0

[Service]
User=clusteros-gateway
EnvironmentFile=/run/clusteros/units/node-gateway.env
ExecStart=/usr/sbin/haproxy $ARGUMENTS
# The agent starts it again, and says why it ended.
Restart=no
TimeoutStopSec=5
LimitNOFILE=16384

# Of the cluster it has one certificate with its key, and of the machine the ports below 1024.
${SANDBOX}
AmbientCapabilities=CAP_NET_BIND_SERVICE
CapabilityBoundingSet=CAP_NET_BIND_SERVICE
BindReadOnlyPaths=/run/clusteros/gateway
PrivateDevices=yes
ProcSubset=pid
RestrictAddressFamilies=AF_UNIX AF_NETLINK AF_INET AF_INET6
`,
    },
    announcer('role-lan-address', '/usr/bin/arping'),
    announcer('role-lan-address-ndp', ANNOUNCE),
    {
      path: '/usr/lib/tmpfiles.d/clusteros-gateway.conf',
      mode: 0o644,
      text: `# What the agent writes here HAProxy may read: files get the group of the folder.
d /run/clusteros/gateway 2750 root clusteros-gateway -
`,
    },
  ],
  links: [],
  // It would run with the package's configuration.
  units: [{ unit: 'haproxy.service', state: 'masked' }],
  users: [{ name: 'clusteros-gateway', id: 878, summary: 'Cluster-OS gateway from the LAN' }],
  removes: [],
};

function announcer(name: string, program: string): LayerFile {
  return {
    path: `/etc/systemd/system/clusteros-${name}.service`,
    mode: 0o644,
    text: `[Unit]
Description=Cluster-OS announcements of the cluster's address on the LAN
Documentation=man:arping(8) man:ndptool(8)
StartLimitIntervalSec=0

[Service]
DynamicUser=yes
EnvironmentFile=/run/clusteros/units/${name}.env
ExecStart=${program} $ARGUMENTS
# arping starts only while this node has the address.
Restart=on-failure
RestartSec=500ms
TimeoutStopSec=2

${SANDBOX}
# arping drops rights that it never had, and exits if it cannot.
SystemCallFilter=capset setuid
AmbientCapabilities=CAP_NET_RAW
CapabilityBoundingSet=CAP_NET_RAW
PrivateDevices=yes
ProcSubset=pid
RestrictAddressFamilies=AF_PACKET AF_NETLINK AF_UNIX AF_INET AF_INET6
`,
  };
}

import type { Layer } from './layer.ts';
import { SANDBOX } from './sandbox.ts';

/** What the LAN reaches of the cluster, on every node. */
export const gateway: Layer = {
  name: 'gateway',
  summary: 'HAProxy, for the services that the settings expose to the LAN',
  packages: { all: ['haproxy', 'iputils-arping'] },
  files: [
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
    {
      path: '/etc/systemd/system/clusteros-role-lan-address.service',
      mode: 0o644,
      text: `[Unit]
Description=Cluster-OS announcements of the cluster's address on the LAN
Documentation=man:arping(8)
StartLimitIntervalSec=0

[Service]
DynamicUser=yes
EnvironmentFile=/run/clusteros/units/role-lan-address.env
ExecStart=/usr/bin/arping $ARGUMENTS
# It starts only while this node has the address.
Restart=on-failure
RestartSec=500ms
TimeoutStopSec=2

${SANDBOX}
# It drops rights that it never had, and exits if it cannot.
SystemCallFilter=capset setuid
AmbientCapabilities=CAP_NET_RAW
CapabilityBoundingSet=CAP_NET_RAW
PrivateDevices=yes
ProcSubset=pid
RestrictAddressFamilies=AF_PACKET AF_NETLINK AF_INET
`,
    },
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

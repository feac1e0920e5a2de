import { DEFAULT_SETTINGS } from '../agent/base/config/settings.ts';
import { AGENT_PATH } from './agent.ts';
import type { Layer } from './layer.ts';
import { SANDBOX } from './sandbox.ts';

/** The time that a node gets to shut down: it waits for its jobs first, and systemd then gives its units 90 s. */
export const STOP_SECONDS = DEFAULT_SETTINGS.shutdown.wait + 90;

/**
 * `await-lease FILE` exits when the lease in the file is over, or cannot be read. It starts no process while it waits, and
 * looks once a second, since timers do not count the sleep of a machine.
 */
const AWAIT_LEASE = `#!/bin/bash
exec 3<> <(:)
while read -r uptime _ </proc/uptime && read -r lease <"$1" && [[ $lease =~ '"endsMs":'([0-9]+) ]]; do
  left=$((BASH_REMATCH[1] - 10#\${uptime/./}0))
  ((left > 0)) || break
  printf -v seconds 0.%03d $((left < 999 ? left : 999))
  read -r -t "$seconds" -u 3
done
`;

/** What moves from node to node with its lease. None of it outlives that lease. */
export const roles: Layer = {
  name: 'roles',
  summary: 'the status page on the service address',
  packages: {},
  files: [
    { path: '/usr/lib/clusteros/await-lease', mode: 0o755, text: AWAIT_LEASE },
    {
      path: '/etc/systemd/system/clusteros-lease@.service',
      mode: 0o644,
      text: `[Unit]
Description=Cluster-OS lease of %i
# The fence of a role whose agent does not come back from a restart: its program knows nothing of leases.
DefaultDependencies=no
StopWhenUnneeded=yes
StartLimitIntervalSec=0
CollectMode=inactive-or-failed

[Service]
ExecStart=/bin/sh -c '. "/run/clusteros/units/$\${0#clusteros-}.env"; /usr/lib/clusteros/await-lease "$$LEASE_FILE"; exec systemctl kill --signal=KILL "$$0"' %i
Slice=system.slice
CPUWeight=500
OOMScoreAdjust=-800
CapabilityBoundingSet=
NoNewPrivileges=yes
RestrictAddressFamilies=AF_UNIX
`,
    },
    {
      path: '/etc/systemd/system/clusteros-role-.service.d/40-clusteros-lease.conf',
      mode: 0o644,
      text: '[Unit]\nBindsTo=clusteros-lease@%N.service\nAfter=clusteros-lease@%N.service node-agent.service\n',
    },
    {
      path: '/etc/systemd/system/clusteros-role-page.service',
      mode: 0o644,
      text: `[Unit]
Description=Cluster-OS status page
StartLimitIntervalSec=0

[Service]
# Which address, and until when: written by the agent before it starts the unit.
EnvironmentFile=/run/clusteros/units/role-page.env
ExecStart=${AGENT_PATH} $ARGUMENTS
Restart=no
KillMode=mixed
TimeoutStopSec=2
# As much as the agent has: a role that starves goes from node to node.
CPUWeight=500

# It speaks to everybody on the mesh, so it is nobody: a user that exists while it runs, who may take port 80, and
# of the agent's sees the leases and the socket that only tells the state.
DynamicUser=yes
${SANDBOX.replace('MemoryDenyWriteExecute=yes\n', '')}
AmbientCapabilities=CAP_NET_BIND_SERVICE
CapabilityBoundingSet=CAP_NET_BIND_SERVICE
BindReadOnlyPaths=/run/clusteros/roles /run/clusteros/readonly/status.sock
PrivateDevices=yes
ProcSubset=pid
RestrictAddressFamilies=AF_UNIX AF_NETLINK AF_INET
`,
    },
    {
      path: '/etc/systemd/system/clusteros-drain.service',
      mode: 0o644,
      text: `[Unit]
Description=Cluster-OS wait for jobs and pods at shutdown
# Units stop in the reverse order: all that jobs need is still there while this one stops.
After=node-agent.service clusteros-etcd.service clusteros-serf.service clusteros-wireguard.service
After=network.target remote-fs.target dbus.service

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStop=-/bin/sh -c 'systemctl is-system-running | grep --quiet stopping && exec ${AGENT_PATH} before-shutdown'
# The limit is the setting shutdown.wait.
TimeoutStopSec=26min
StandardOutput=journal+console
SyslogIdentifier=clusteros-drain
`,
    },
    // Jobs and pods run in scopes, which systemd would end at once. A name that ends in a dash is a prefix: systemd.unit(5).
    ...['clusteros-node-.service', 'clusteros-role-.service', 'scope'].map((units) => ({
      path: `/etc/systemd/system/${units}.d/50-clusteros-drain.conf`,
      mode: 0o644,
      text: '[Unit]\nBefore=clusteros-drain.service\n',
    })),
  ],
  links: [],
  units: [],
  removes: [],
};

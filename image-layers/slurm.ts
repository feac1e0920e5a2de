import type { Layer } from './layer.ts';
import { SANDBOX } from './sandbox.ts';

/** The batch system. The agent starts all of it: what packages would start at boot is masked. */
export const slurm: Layer = {
  name: 'slurm',
  summary: 'SLURM and munge, with their units',
  // Its SLURM (22.05) supports neither a controller under systemd nor dynamic nodes as this one does.
  notOn: ['debian-12'],
  packages: {
    all: ['munge', 'slurm-client', 'slurmctld', 'slurmd'],
    // Its plugins open this library, and the package does not ask for it.
    'ubuntu-24.04': ['libpmix2t64'],
  },
  insecure: [{ name: 'slurmctld', version: '24.11.5-4', fixedIn: 'trixie-security' }],
  programs: ['sbatch', 'scancel', 'scontrol', 'sinfo', 'squeue'],
  files: [
    {
      path: '/etc/systemd/system/clusteros-node-munge.service',
      mode: 0o644,
      text: `[Unit]
Description=Cluster-OS user authentication between nodes (munge)
Documentation=man:munged(8)
# Started by node-agent.service with a key of the cluster's, and not stopped with it.
ConditionPathExists=/run/clusteros/munge/munge.key
StartLimitIntervalSec=0

[Service]
User=clusteros-munge
RuntimeDirectory=munge
RuntimeDirectoryMode=0755
EnvironmentFile=/run/clusteros/units/node-munge.env
# munged accepts only a key that it owns and that no other user can read.
ExecStartPre=/usr/bin/install --mode=0400 /run/clusteros/munge/munge.key /run/munge/munge.key
ExecStart=/usr/sbin/munged $ARGUMENTS
# The agent decides when it starts again.
Restart=no
TimeoutStopSec=5
# Without it no job starts, and no command is answered.
CPUWeight=500
OOMScoreAdjust=-500

${SANDBOX}
BindReadOnlyPaths=/run/clusteros/munge
PrivateDevices=yes
CapabilityBoundingSet=
RestrictAddressFamilies=AF_UNIX AF_NETLINK AF_INET AF_INET6
`,
    },
    {
      path: '/etc/systemd/system/clusteros-node-slurm.service',
      mode: 0o644,
      text: `[Unit]
Description=Cluster-OS jobs on this node (slurmd)
Documentation=man:slurmd(8)
# Started by node-agent.service once there is a controller, and not stopped with it: jobs go on.
Wants=clusteros-drain.service
StartLimitIntervalSec=0

[Service]
EnvironmentFile=/run/clusteros/units/node-slurm.env
RuntimeDirectory=slurm
RuntimeDirectoryMode=0755
RuntimeDirectoryPreserve=yes
# The processors of an earlier start, which slurmd would report to a controller that asks again.
ExecStartPre=/usr/bin/rm --force /var/spool/slurmd/hwloc_topo_whole.xml
ExecStart=/usr/sbin/slurmd $ARGUMENTS --conf \${SLURMD_CONF}
Restart=no
# Jobs outlive a restart of the daemon, which finds them again. Their limits are those of their own control groups.
KillMode=process
Delegate=yes
TasksMax=infinity
LimitNOFILE=131072
LimitMEMLOCK=infinity
LimitSTACK=infinity
# Nothing here confines it: what it runs are the users' programs, as the users themselves.
`,
    },
    {
      path: '/etc/systemd/system/clusteros-role-slurm-controller.service',
      mode: 0o644,
      text: `[Unit]
Description=Cluster-OS job queue (slurmctld)
Documentation=man:slurmctld(8)
StartLimitIntervalSec=0

[Service]
User=slurm
EnvironmentFile=/run/clusteros/units/role-slurm-controller.env
# systemd hands it over with all that is in it, also what came from another node and is root's.
StateDirectory=clusteros/slurm
StateDirectoryMode=0700
RuntimeDirectory=slurmctld
# The times in its log of ended jobs are read by other nodes.
Environment=TZ=UTC
ExecStart=/usr/sbin/slurmctld $ARGUMENTS
# A new configuration runs in a new process, which takes the place of the old one when it works, and tells systemd so.
NotifyAccess=all
Restart=no
KillMode=mixed
TimeoutStopSec=5
LimitNOFILE=65536
TasksMax=infinity
# As much as the agent has: a role that starves goes from node to node.
CPUWeight=500
OOMScoreAdjust=-500

${SANDBOX.replace(' -/run/systemd/notify', '')}
BindPaths=/var/lib/clusteros/slurm
BindReadOnlyPaths=/run/clusteros/slurm
PrivateDevices=yes
CapabilityBoundingSet=
RestrictAddressFamilies=AF_UNIX AF_NETLINK AF_INET AF_INET6
`,
    },
    {
      path: '/usr/lib/tmpfiles.d/clusteros-slurm.conf',
      mode: 0o644,
      text: `# What the agent writes here munged and slurmctld may read: files get the group of the folder.
d /run/clusteros/munge 2750 root clusteros-munge -
d /run/clusteros/slurm 2750 root slurm -
# slurmctld looks for it too, also on a node that takes no jobs.
f /run/clusteros/slurm/gpus.conf 0640 root slurm -
# For the agent, which sees only processes in /proc.
C /run/clusteros/cpuinfo 0444 root root - /proc/cpuinfo
`,
    },
    {
      path: '/etc/udev/rules.d/90-clusteros-gpus.rules',
      mode: 0o644,
      text: `# Any user may compute on AMD's cards, as on NVIDIA's. SLURM keeps a job from those of others.
SUBSYSTEM=="drm", KERNEL=="renderD*", MODE="0666"
SUBSYSTEM=="kfd", MODE="0666"
`,
    },
  ],
  links: [],
  units: [
    { unit: 'munge.service', state: 'masked' },
    { unit: 'slurmctld.service', state: 'masked' },
    { unit: 'slurmd.service', state: 'masked' },
  ],
  users: [{ name: 'clusteros-munge', id: 875, summary: 'Cluster-OS user authentication' }],
  removes: [],
};

import { HUB_CONFIG, SPAWNER } from './jupyterhub-hub.ts';
import { NOTEBOOK, NOTEBOOK_HELPER } from './jupyterhub-jobs.ts';
import { LOGIN_PAGE, LOGINS } from './jupyterhub-logins.ts';
import { PODS } from './jupyterhub-pods.ts';
import type { Layer } from './layer.ts';
import { SANDBOX } from './sandbox.ts';

/** JupyterHub's virtual environment and its proxy: build/notebooks/environment.ts. */
export const JUPYTERHUB_FOLDER = '/usr/lib/clusteros/jupyterhub';
/** What we add to it. */
const PROGRAMS = '/usr/lib/clusteros/notebooks';

/** Notebooks for the accounts of the cluster, as jobs of SLURM or as pods. The agent starts the hub. */
export const jupyterhub: Layer = {
  name: 'jupyterhub',
  summary: 'JupyterHub and JupyterLab: notebooks that run as jobs of SLURM, or as pods',
  notOn: ['debian-12'],
  // Its Python comes with cloud-init, and the rest from PyPI.
  packages: {},
  files: [
    {
      path: '/etc/systemd/system/clusteros-role-jupyterhub.service',
      mode: 0o644,
      text: `[Unit]
Description=Cluster-OS notebooks (JupyterHub)
Documentation=https://jupyterhub.readthedocs.io
StartLimitIntervalSec=0

[Service]
User=clusteros-jupyterhub
EnvironmentFile=/run/clusteros/units/role-jupyterhub.env
Environment=KUBECONFIG=/run/clusteros/jupyterhub/kubeconfig
# systemd hands it over with all that is in it, also what came from another node and is root's.
StateDirectory=clusteros/jupyterhub
StateDirectoryMode=0700
RuntimeDirectory=jupyterhub
RuntimeDirectoryMode=0700
ExecStart=${JUPYTERHUB_FOLDER}/bin/python $ARGUMENTS
Restart=no
KillMode=mixed
TimeoutStopSec=5
# As much as the agent has: a role that starves goes from node to node.
CPUWeight=500

# Its proxy compiles JavaScript. What needs more rights than this is in notebook_helper.py.
${SANDBOX.replace('MemoryDenyWriteExecute=yes\n', '')}
BindPaths=/var/lib/clusteros/jupyterhub
BindReadOnlyPaths=/run/clusteros/jupyterhub
PrivateDevices=yes
CapabilityBoundingSet=
RestrictAddressFamilies=AF_UNIX AF_NETLINK AF_INET AF_INET6
`,
    },
    {
      path: '/etc/systemd/system/clusteros-notebooks.socket',
      mode: 0o644,
      text: `[Unit]
Description=Cluster-OS logins and jobs of notebooks

[Socket]
ListenStream=/run/clusteros-notebooks.sock
# Who asks is known by its user: see notebook_helper.py.
SocketMode=0666
Accept=yes
MaxConnections=256
# Of one user: nobody can keep the hub from it.
MaxConnectionsPerSource=64

[Install]
WantedBy=sockets.target
`,
    },
    {
      path: '/etc/systemd/system/clusteros-notebooks@.service',
      mode: 0o644,
      text: `[Unit]
Description=Cluster-OS login or job of a notebook
CollectMode=inactive-or-failed

[Service]
ExecStart=${JUPYTERHUB_FOLDER}/bin/python -I ${PROGRAMS}/notebook_helper.py
StandardInput=socket
StandardOutput=journal
RuntimeMaxSec=150

# It reads passwords, becomes the user whose job it submits, and makes home directories.
CapabilityBoundingSet=CAP_SETUID CAP_SETGID CAP_CHOWN CAP_FOWNER CAP_DAC_OVERRIDE CAP_AUDIT_WRITE
NoNewPrivileges=yes
ProtectSystem=strict
ReadWritePaths=/home
InaccessiblePaths=-/var/lib/clusteros -/run/clusteros -/etc/clusteros
PrivateTmp=yes
PrivateDevices=yes
ProtectKernelTunables=yes
ProtectControlGroups=yes
RestrictAddressFamilies=AF_UNIX AF_NETLINK AF_INET AF_INET6
`,
    },
    {
      path: '/usr/lib/tmpfiles.d/clusteros-jupyterhub.conf',
      mode: 0o644,
      text: `# What the agent writes here JupyterHub may read: files get the group of the folder.
d /run/clusteros/jupyterhub 2750 root clusteros-jupyterhub -
`,
    },
    {
      path: '/etc/pam.d/clusteros-notebooks',
      mode: 0o644,
      text: `# Logins at JupyterHub, by notebook_helper.py.
auth required pam_unix.so
account required pam_unix.so
`,
    },
    { path: `${PROGRAMS}/jupyterhub_config.py`, mode: 0o644, text: HUB_CONFIG },
    { path: `${PROGRAMS}/clusteros_logins.py`, mode: 0o644, text: LOGINS },
    { path: `${PROGRAMS}/pages/login.html`, mode: 0o644, text: LOGIN_PAGE },
    { path: `${PROGRAMS}/clusteros_notebooks.py`, mode: 0o644, text: SPAWNER },
    { path: `${PROGRAMS}/clusteros_pods.py`, mode: 0o644, text: PODS },
    { path: `${PROGRAMS}/notebook_helper.py`, mode: 0o644, text: NOTEBOOK_HELPER },
    { path: `${PROGRAMS}/notebook`, mode: 0o755, text: NOTEBOOK },
  ],
  links: [],
  units: [{ unit: 'clusteros-notebooks.socket', state: 'enabled', wantedBy: 'sockets.target' }],
  users: [{ name: 'clusteros-jupyterhub', id: 879, summary: 'Cluster-OS notebooks' }],
  removes: [],
};

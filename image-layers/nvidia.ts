import { NVIDIA_REPORT } from '../agent/node/status/idle-gpus.ts';
import type { Layer } from './layer.ts';

/** NVIDIA's driver for computing. Its packages depend on the branch: see build/definition/nvidia.ts. */
export const nvidia: Layer = {
  name: 'nvidia',
  summary: "NVIDIA's driver, libcuda and nvidia-smi",
  packages: {},
  files: [
    {
      path: '/etc/modprobe.d/clusteros-nvidia.conf',
      mode: 0o644,
      text: `# They would take the card before NVIDIA's driver.
blacklist nouveau
blacklist nova_core
`,
    },
    {
      path: '/usr/lib/clusteros/start-nvidia',
      mode: 0o755,
      text: `#!/bin/sh
# Loads NVIDIA's driver if the machine has a card, and makes the device files that SLURM counts. What goes wrong is
# for node-agent status: the node also works without its cards.
set -u
exec >${NVIDIA_REPORT} 2>&1
grep -qs '^pci:v000010DE.*bc03' /sys/bus/pci/devices/*/modalias || exit 0
modprobe nvidia && modprobe nvidia-uvm || exit 0
# Makes /dev/nvidiactl and a file for each card. Without persistence each job would initialise its card again.
said=$(nvidia-smi --persistence-mode=1 2>&1) || echo "$said"
while read -r major name; do
  [ "$name" = nvidia-uvm ] || continue
  [ -e /dev/nvidia-uvm ] || mknod -m 0666 /dev/nvidia-uvm c "$major" 0
  [ -e /dev/nvidia-uvm-tools ] || mknod -m 0666 /dev/nvidia-uvm-tools c "$major" 1
done </proc/devices
`,
    },
    {
      path: '/etc/systemd/system/clusteros-nvidia.service',
      mode: 0o644,
      text: `[Unit]
Description=Start NVIDIA's driver
ConditionVirtualization=!container
After=systemd-tmpfiles-setup.service
# So that slurmd registers with the cards.
Before=node-agent.service

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/usr/lib/clusteros/start-nvidia
TimeoutStartSec=120

[Install]
WantedBy=multi-user.target
`,
    },
  ],
  // One image serves machines with and without a card. Without one this unit fails, as does the file in `removes`.
  links: [{ path: '/etc/systemd/system/nvidia-persistenced.service', target: '/dev/null' }],
  units: [{ unit: 'clusteros-nvidia.service', state: 'enabled', wantedBy: 'multi-user.target' }],
  removes: ['/etc/modules-load.d/nvidia.conf'],
};

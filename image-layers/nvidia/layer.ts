import { defineLayer } from '../folder.ts';

/** NVIDIA's driver for computing. Its packages depend on the branch: see build/definition/nvidia.ts. */
export const nvidia = defineLayer(new URL('./files', import.meta.url), {
  name: 'nvidia',
  summary: "NVIDIA's driver, libcuda and nvidia-smi",
  packages: {},
  // One image serves machines with and without a card. Without one this unit fails, as does the file in `removes`.
  links: [{ path: '/etc/systemd/system/nvidia-persistenced.service', target: '/dev/null' }],
  units: [{ unit: 'clusteros-nvidia.service', state: 'enabled', wantedBy: 'multi-user.target' }],
  removes: ['/etc/modules-load.d/nvidia.conf'],
});

import { BASE_NAMES, type Layer } from './layer.ts';

/** Hardware that hypervisors show and no node uses. Its drivers stay: `modprobe NAME` loads them. */
const UNUSED = [
  // networkd asks for wireless to see whether there is any, which loads the largest module of all.
  'cfg80211',
  // The screen shows text without a driver.
  'bochs',
  'vga16fb',
  'psmouse',
  'pcspkr',
  'i2c_i801',
  'iTCO_wdt',
] as const;

/** What only the image for virtual machines has. */
export const virtual: Layer = {
  name: 'virtual',
  summary: 'a shorter start of virtual machines',
  packages: {},
  files: [
    {
      path: '/etc/modprobe.d/clusteros-virtual.conf',
      mode: 0o644,
      text: `# Do not load these drivers even if the hardware is present: no node uses it, and each module delays the start.
${UNUSED.map((name) => `blacklist ${name}\n`).join('')}`,
    },
  ],
  links: [],
  units: [],
  removes: [],
};

/**
 * The quotas of the layer `home`, on a base that has their module in linux-modules-extra. Only this package keeps that
 * one at the version of the kernel, and it brings all firmware. Not part of `home`: an adopted machine keeps its kernel.
 */
export const quotaModule: Layer = {
  name: 'quotas',
  summary: "the kernel's module for quotas",
  notOn: BASE_NAMES.filter((name) => name !== 'ubuntu-24.04'),
  packages: { 'ubuntu-24.04': ['linux-image-generic'] },
  files: [],
  links: [],
  units: [],
  removes: [],
};

import { defineLayer } from '../folder.ts';

/**
 * What only the image for virtual machines has.
 *
 * - The blacklist leaves the drivers in the image: `modprobe NAME` loads them.
 * - cfg80211: networkd asks for wireless to see whether there is any, which loads the largest module of all.
 * - bochs and vga16fb: the screen shows text without a driver.
 */
export const virtual = defineLayer(new URL('./files', import.meta.url), {
  name: 'virtual',
  summary: 'a shorter start of virtual machines',
  packages: {},
});

import { defineLayer } from '../folder.ts';

/** Debian splits firmware by maker, and firmware-linux depends on few of the parts. */
const DEBIAN_FIRMWARE = [
  'firmware-linux',
  // Wired: Broadcom NetXtreme II, Cavium LiquidIO, Chelsio and Tigon (misc), Myricom, NetXen, QLogic, Realtek.
  ...['firmware-bnx2', 'firmware-bnx2x', 'firmware-cavium', 'firmware-misc-nonfree', 'firmware-myricom'],
  ...['firmware-netxen', 'firmware-qlogic', 'firmware-realtek'],
  // Wi-Fi: Qualcomm Atheros, Broadcom, Intel.
  ...['firmware-atheros', 'firmware-brcm80211', 'firmware-iwlwifi'],
];

/** Firmware and microcode, only for media that are meant for metal. */
export const hardware = defineLayer(new URL('./files', import.meta.url), {
  name: 'hardware',
  summary: 'firmware and microcode for real machines',
  packages: {
    // netplan sets the regulatory domain of Wi-Fi with iw.
    all: ['amd64-microcode', 'intel-microcode', 'iw', 'wireless-regdb'],
    // Intel's E810 and e100, and MediaTek's Wi-Fi: Debian 12 has them in firmware-misc-nonfree.
    'debian-13': [...DEBIAN_FIRMWARE, 'firmware-intel-misc', 'firmware-mediatek'],
    'debian-12': DEBIAN_FIRMWARE,
    'ubuntu-24.04': ['linux-firmware', 'linux-image-generic'],
    'ubuntu-26.04': ['linux-firmware', 'linux-image-generic'],
  },
});

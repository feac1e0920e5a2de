/** One way to disks, for the installer and for `flash`. */
export { openBlockDevice } from '../../agent/base/host/block-device.ts';

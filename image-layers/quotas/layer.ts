import { defineLayer } from '../folder.ts';
import { BASE_NAMES } from '../layer.ts';

/**
 * The quotas of the layer `home`, on a base that has their module in linux-modules-extra. Only this package keeps that
 * one at the version of the kernel, and it brings all firmware. Not part of `home`: an adopted machine keeps its kernel.
 */
export const quotaModule = defineLayer(new URL('./files', import.meta.url), {
  name: 'quotas',
  summary: "the kernel's module for quotas",
  notOn: BASE_NAMES.filter((name) => name !== 'ubuntu-24.04'),
  packages: { 'ubuntu-24.04': ['linux-image-generic'] },
});

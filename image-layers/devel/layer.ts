import { defineLayer } from '../folder.ts';

/**
 * For building and running one's own software. Charliecloud runs container images in a user namespace, without a daemon
 * or a setuid program; Debian 13 packages no Apptainer.
 */
export const devel = defineLayer(new URL('./files', import.meta.url), {
  name: 'devel',
  summary: 'compilers, Lmod and Charliecloud',
  packages: {
    all: [
      'charliecloud-builders',
      'charliecloud-runtime',
      'cmake',
      'g++',
      'gfortran',
      'lmod',
      'make',
      'pkgconf',
      'python3-dev',
    ],
  },
});

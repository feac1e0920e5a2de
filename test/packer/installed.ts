import { which } from '../../build/host.ts';

/** The options of a test that runs Packer. */
export const NEEDS_PACKER = {
  skip:
    (await which('packer')) === undefined &&
    'needs packer, which is not installed (Debian 13 has no package of it)',
};

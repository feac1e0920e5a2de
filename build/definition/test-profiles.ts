/**
 * Debian 13 with what is known to differ on Ubuntu, for tests where Ubuntu's archive cannot be reached. Not for users:
 * only the environment selects one. What a profile changes lies below the layers, as what Ubuntu's packages bring does.
 */
import { OperatorError } from '../errors.ts';
import { sourceFiles } from '../host.ts';
import { BASES, type BaseProfile, type TestProfile } from './bases.ts';

export const TEST_PROFILE_VARIABLE = 'CLUSTEROS_TEST_PROFILE';

const AS_ON_24_04 = sourceFiles.script(new URL('./test-profiles/like-24.04.sh', import.meta.url));
const AS_ON_26_04 = sourceFiles.script(new URL('./test-profiles/like-26.04.sh', import.meta.url));

const PROFILES: readonly TestProfile[] = [
  // Ubuntu's initramfs always has BusyBox in place of klibc's programs.
  { name: 'like-24.04', packages: ['busybox'], cloudPackages: [], script: AS_ON_24_04 },
  {
    name: 'like-26.04',
    // Images of 26.04 have initramfs-tools like all others. Its cloud image starts by dracut, which Packer replaces.
    packages: ['apparmor', 'busybox', 'dracut-core', 'rust-coreutils', 'sudo-rs'],
    cloudPackages: ['apparmor', 'dracut', 'rust-coreutils', 'sudo-rs'],
    script: AS_ON_24_04 + AS_ON_26_04,
  },
];

/**
 * @param name as the environment gives it
 * @throws OperatorError `environment.invalid`
 */
export function withTestProfile(base: BaseProfile, name: string | undefined): BaseProfile {
  if (name === undefined) return base;
  const testProfile = PROFILES.find((profile) => profile.name === name);
  if (testProfile !== undefined && base.name === 'debian-13')
    return { ...base, kernelLinks: BASES['ubuntu-24.04'].kernelLinks, testProfile };
  throw new OperatorError({
    code: 'environment.invalid',
    message: `invalid ${TEST_PROFILE_VARIABLE} for ${base.name}: "${name}"`,
    fix: `unset ${TEST_PROFILE_VARIABLE}`,
  });
}

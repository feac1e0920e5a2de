/**
 * Debian 13 with what is known to differ on Ubuntu, for tests where Ubuntu's archive cannot be reached. Not for users:
 * only the environment selects one. What a profile changes lies below the layers, as what Ubuntu's packages bring does.
 */
import { OperatorError } from '../errors.ts';
import { BASES, type BaseProfile, type TestProfile } from './bases.ts';

export const TEST_PROFILE_VARIABLE = 'CLUSTEROS_TEST_PROFILE';

const AS_ON_24_04 = `echo 'link_in_boot = yes' >/etc/kernel-img.conf
rm -f /vmlinuz /vmlinuz.old /initrd.img /initrd.img.old
for kernel in /boot/vmlinuz-*; do linux-update-symlinks install "\${kernel#/boot/vmlinuz-}" "$kernel"; done

systemctl disable ssh.service
systemctl enable ssh.socket

echo '%admin ALL=(ALL) ALL' >>/etc/sudoers

cat >/etc/cloud/cloud.cfg.d/90_dpkg.cfg <<'END'
datasource_list: [NoCloud, ConfigDrive, OVF, None]
END
cat >/etc/cloud/cloud.cfg.d/00_ubuntu.cfg <<'END'
system_info:
  network:
    renderers: [netplan, eni, sysconfig]
    activators: [netplan, eni, network-manager, networkd]
END
`;

const AS_ON_26_04 = `divert() {
  dpkg-divert --quiet --local --no-rename --divert "$1.replaced" --add "$1"
  cp -a "$1" "$1.replaced"
  ln -sf "$2" "$1"
}
# Ubuntu keeps these three of GNU's.
for program in /usr/lib/cargo/bin/coreutils/*; do
  name=\${program##*/}
  case $name in cp | mv | rm) continue ;; esac
  ! dpkg-query --listfiles coreutils | grep -qxF "/usr/bin/$name" || divert "/usr/bin/$name" "$program"
done
divert /usr/bin/sudo /usr/bin/sudo-rs

# Debian has no profile for wg. The others would only take time to compile.
find /etc/apparmor.d -maxdepth 1 -type f -delete
cat >/etc/apparmor.d/wg <<'END'
include <tunables/global>
profile wg /usr/bin/wg flags=(attach_disconnected) {
  include <abstractions/base>
  capability net_admin,
  network,
  /usr/bin/wg mr,
  /etc/wireguard/** rw,
}
END
`;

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

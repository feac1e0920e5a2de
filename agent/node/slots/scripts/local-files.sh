#!/bin/sh
# Which files of a root are the machine's own. The builder writes whole seconds, and the kernel nanoseconds: so the time of
# the last change tells, whatever the clock said.

# local_files ROOT: of the paths on the standard input. Relative names, each ended by a zero byte.
local_files() (
  cd "$1" || exit
  # Other file systems stay where they are.
  # shellcheck disable=SC2185 # the paths come from the standard input
  sed 's,^,./,' | xargs -d '\n' stat -c '%d %n' 2>/dev/null | sed -n "s/^$(stat -c %d .) //p" | tr '\n' '\0' |
    find -files0-from - -xdev \( -type f -o -type l \) -printf '%C@ %p\0' |
    sed -z -E '/^[0-9]+(\.0*)? /d; s/^[^ ]* \.\///' | sort -z -u
)

# kept_places ROOT
kept_places() {
  printf 'etc/%s\n' machine-id hostname hosts timezone localtime fstab crypttab clusteros rancher ssh sudoers sudoers.d \
    netplan systemd/network systemd/system udev/rules.d sysctl.d modprobe.d modules-load.d security/limits.d profile.d
  # Without its list of clients, the server of home directories would refuse to give them their locks back.
  printf '%s\n' root boot/grub/clusteros.cfg var/lib/nfs/nfsdcld
  [ ! -f "$1/etc/clusteros/keep" ] ||
    { tr -d '\000' <"$1/etc/clusteros/keep" | tr '\r' '\n' && echo; } |
    sed -n -E '1s/^(\xef\xbb\xbf|\xff\xfe|\xfe\xff)//; s/[[:space:]/]+$//; s,^[[:space:]]*/+,,p'
}

# kept_files ROOT: never what tells images apart, nor the accounts, which are merged.
kept_files() {
  kept_places "$1" | local_files "$1" |
    sed -z -E '\,^(etc/clusteros/(image\.json|image-ids|new-root)|etc/(passwd|g?shadow|group)|usr/local/bin/node-agent)$,d'
}

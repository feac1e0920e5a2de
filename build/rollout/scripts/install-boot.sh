#!/bin/sh
# The boot script of the installer's initramfs: initramfs-tools(7) sources it as /scripts/clusteros-kexec.
# shellcheck disable=SC2154 # rootmnt is a variable of its init

. /scripts/clusteros-live
# The loop device keeps the file when the initramfs is emptied.
live_medium() {
  device=/dev/loop0
  live_step live-losetup --read-only $device /kexec/system.squashfs
}
# klibc has no cp.
kexec_place() (umask "$1" && mkdir -p "${3%/*}" && cat "$2" >"$3")
mount_bottom() {
  live_step kexec_place 077 /kexec/host-key "$rootmnt/etc/ssh/ssh_host_ed25519_key"
  @PLACE_FILES@
}

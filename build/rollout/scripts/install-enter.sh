#!/bin/sh
# Starts the installer by kexec. Until its last line it leaves the machine as it is.
# Arguments: the SHA-256 of the disc, the kernel's command line, and four parts of the disc as OFFSET+LENGTH.
# Input: the archive of install/initramfs.ts in base64.
# The archives follow each other in the order in which GRUB loads them; see build/assemble/live/initrd.ts.
# System call 320 is kexec_file_load(2) on x86_64. Every Debian and Ubuntu has perl, and few have kexec-tools.

set -eu
umask 077
export LC_ALL=C
. ./lock.sh
disc=/var/cache/clusteros/$1 line=$2 kernel=$3 live=$4 system=$5 initrd=$6
# Another rollout had the lock first, or somebody stops the machine.
[ "$(systemctl is-system-running)" != stopping ] || exit 0
# In memory: the cluster key never lies on the old system's disk.
work=$(mktemp -d /run/clusteros-kexec.XXXXXX)
trap 'cd /; umount "$work"; rmdir "$work"' EXIT
mount -t tmpfs -o mode=0700 clusteros-kexec "$work"
cd "$work"
part() { dd if="$disc" bs=1M iflag=skip_bytes,count_bytes skip="${1%+*}" count="${1#*+}" status=none; }
pad() { head -c $(((4 - $1 % 4) % 4)) /dev/zero; }
member() {
  name=$1 size=$2
  shift 2
  printf 070701
  printf %08x 0 0100600 0 0 1 0 "$size" 0 0 0 0 $((${#name} + 1)) 0
  printf '%s\000' "$name"
  pad $((111 + ${#name}))
  "$@"
  pad "$size"
}
part "$kernel" >kernel
{
  part "$live"
  base64 -d
  member kexec/host-key "$(wc -c </etc/ssh/ssh_host_ed25519_key)" cat /etc/ssh/ssh_host_ed25519_key
  member kexec/system.squashfs "${system#*+}" part "$system"
  member 'TRAILER!!!' 0 :
  part "$initrd"
} >initrd
perl -e '
open(my $kernel, "<", "kernel") or die "kernel: $!\n";
open(my $initrd, "<", "initrd") or die "initrd: $!\n";
my $line = shift;
syscall(320, fileno($kernel), fileno($initrd), length($line) + 1, $line, 0) == 0 or die "kexec_file_load: $!\n";
' "$line"
systemctl start --no-block --job-mode=replace-irreversibly kexec.target

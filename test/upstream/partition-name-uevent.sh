#!/usr/bin/env bash
# Linux 6.12.122 (Debian 13) and 6.18.44, util-linux 2.38.1-5+deb12u3: a partition that is added to a disk in use has no
# PARTNAME in its uevent, though its table has the name.
#
# Guess:  /sys/class/block/*/uevent says PARTNAME=state of a partition with this name, as it does of every other one.
# Seen:   MAJOR, MINOR, DEVNAME, DEVTYPE, DISKSEQ and PARTN, and no PARTNAME. After a restart it is there.
# Why:    partx, sfdisk and systemd-repart announce a new partition by BLKPG, which carries a start, a length and a number
#         (include/uapi/linux/blkpg.h). The kernel reads names only when it reads the whole table, which it refuses while a
#         partition of the disk is mounted.
# Who:    first-boot scripts and udev rules that look for a partition by PARTNAME: they work from the second boot on.
# Ours:   mount-state of image-layers/base/ looks for the partition by its number, and asks blkid for the name in the table.
#
# Needs Debian 12, root and a loop device. Downloads pinned packages into a temporary folder, unpacks them there, installs
# nothing. Fails when the behaviour is another one.
set -euo pipefail

work=$(mktemp -d)
device=
trap '[ -z "$device" ] || { partx --delete "$device" 2>/dev/null || true; losetup --detach "$device"; }; rm -rf "$work"' EXIT
cd "$work"
chmod 0755 "$work"

apt-get download -q util-linux=2.38.1-5+deb12u3 fdisk=2.38.1-5+deb12u3 libfdisk1=2.38.1-5+deb12u3 >download.log 2>&1 || {
  cat download.log
  exit 1
}
for package in *.deb; do dpkg-deb -x "$package" root; done
export LD_LIBRARY_PATH=$work/root/usr/lib/x86_64-linux-gnu:$work/root/lib/x86_64-linux-gnu
PATH=$work/root/usr/bin:$work/root/sbin:$work/root/usr/sbin:$PATH

truncate --size=64M disk
printf 'label: gpt\nstart=2048, size=4096, name=first\n' | sfdisk --quiet disk
device=$(losetup --find --show disk)
echo 'start=8192, size=4096, name=state' | sfdisk --quiet --append --no-reread "$device"
partx --add --nr 2 "$device"

uevent=/sys/class/block/$(basename "$device")p2/uevent
named=$(blkid --probe --match-tag PART_ENTRY_NAME --output value "${device}p2")
printf 'the table says: %s\nthe kernel says:\n%s\n' "$named" "$(sed 's/^/  /' "$uevent")"
if [ "$named" != state ] || ! grep -qx PARTN=2 "$uevent"; then
  echo 'the partition was not added as it should be: nothing can be said'
  exit 1
fi
if grep -q '^PARTNAME=' "$uevent"; then
  echo 'changed: it has its name now'
  exit 1
fi
echo 'as found: it has a number and no name'

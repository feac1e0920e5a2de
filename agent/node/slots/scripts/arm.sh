#!/bin/sh
# Restarts into the idle slot, once. Argument: the text of the unit that ends a trial.
. ./disk.sh
. ./carry.sh

slot=$work/slot
mount -t ext4 "$(partition $idle)" $slot
carry / $slot
# The root that works supplies the guard of the one on trial.
printf %s "$1" >$slot/usr/lib/systemd/system/clusteros-trial.service
guards='panic=10 systemd.crash_reboot systemd.watchdog_sec=300 systemd.wants=clusteros-trial.service'
# See mount-state.
modprobe --dry-run --quiet quota_v2 || guards="$guards clusteros.no-quotas"
# Of the first entry of the menu. The selector continues with the good slot if a file cannot be loaded.
awk -v guards="$guards" '
  $1 == "linux" { linux = $0 }
  $1 == "initrd" && linux != "" {
    print "probe --set=uuid --fs-uuid $root\nif" linux, guards "; then\nif" $0 "; then\nboot\nfi\nfi"
    exit
  }
' $slot/boot/grub/clusteros.cfg | sed 's/^if/if /' >$slot/boot/grub/trial.cfg
[ -s $slot/boot/grub/trial.cfg ] || fail '/boot/grub/clusteros.cfg has no entry with linux and initrd'
# GRUB replays no journal.
umount $slot

mount_esp
select_slots "$own" $idle
systemctl --no-block --check-inhibitors=no reboot || { select_slots "$own" '' && exit 1; }

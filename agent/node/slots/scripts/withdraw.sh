#!/bin/sh
# Makes sure that nothing starts the idle slot, and prints its device. Argument: the text of the selector.
# A fresh disk always starts partition 3. Each firmware is switched to the selector by one sector, after all else is written.
. ./disk.sh

mount_esp
select_slots "$own" ''
printf %s "$1" | cmp -s - $work/esp/select.cfg || printf %s "$1" | overwrite $work/esp/select.cfg
sync -f $work/esp

for stub in "$work"/esp/EFI/*/grub.cfg; do
  ! grep -q /select.cfg "$stub" || continue
  grep -q 'gpt3$' "$stub" || fail "the boot loader was changed on this machine: ${stub#"$work"/esp} on the EFI partition"
  # The same length, so that the directory stays as it is.
  printf "%-$(($(wc -c <"$stub") - 1))s\\n" 'configfile ($root)/select.cfg' | overwrite "$stub"
done

# put_sector NUMBER FILE OFFSET, as in build/assemble/disk/bios-boot.ts.
put_sector() {
  perl -e 'print pack "Q<", shift' "$1" | dd of="$2" bs=8 seek="$3" oflag=seek_bytes conv=notrunc,fsync status=none
}
bios=$(partition 1)
disk=/dev/$(basename "$(readlink -f "$sys/..")")
read -r first <"/sys/class/block/${bios##*/}/start"
half=$((first + 1024))
# No BIOS starts from other sectors.
if [ "$(blockdev --getss "$disk")" = 512 ] && [ "$(od -An -tu8 -j92 -N8 "$disk" | tr -d ' ')" != $half ]; then
  core=$work/core.img
  echo 'normal $prefix/select.cfg' >$work/early.cfg
  grub-mkimage -O i386-pc -p '(,gpt2)' -c $work/early.cfg -o $core biosdisk part_gpt ext2 fat loadenv regexp normal \
    configfile linux probe echo test sleep serial terminal reboot halt minicmd ls cat all_video
  put_sector $((half + 1)) $core 500
  dd if=$core of="$bios" bs=512K seek=1 conv=notrunc,fsync status=none
  blockdev --flushbufs "$bios"
  cmp --bytes="$(wc -c <$core)" $core "$bios" 0 512K >&2
  put_sector $half "$disk" 92
fi
partition $idle

#!/bin/sh
# The start of each script: the disk of the running root. The slots are its partitions 3 and 4. Mounts end with the script.
set -eu
umask 022
export LC_ALL=C
work=/run/clusteros/upgrade
mkdir -p $work/esp $work/slot
sys=/sys/dev/block/$(mountpoint -d /)
read -r own <"$sys/partition"
# shellcheck disable=SC2034 # for the scripts that include this one
idle=$((7 - own))

partition() {
  for part in "$sys"/../*/partition; do
    read -r number <"$part"
    part=${part%/partition}
    [ "$number" != "$1" ] || echo "/dev/${part##*/}"
  done
}
fail() {
  echo "$1" >&2
  exit 1
}
overwrite() { dd of="$1" bs=1024 iflag=fullblock conv=notrunc,fsync status=none; }

# select_slots GOOD TRY. GRUB's environment block: only its first sector ever changes.
select_slots() {
  { printf '# GRUB Environment Block\ngood=%s\ntry=%s\n' "$1" "$2" && printf '%1024s' '' | tr ' ' '#'; } |
    head -c 1024 | overwrite $work/esp/slots.env
}
mount_esp() { mount -t vfat -o sync,dirsync,errors=continue "$(partition 2)" $work/esp; }

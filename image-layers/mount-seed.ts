import type { LayerFile } from './layer.ts';

/** Finds the seed among the volumes of a machine. Part of `FIRST_BOOT_FILES`. */
export const MOUNT_SEED: LayerFile = {
  path: '/usr/lib/clusteros/mount-seed',
  mode: 0o755,
  text: `#!/bin/sh
# Mounts the seed, a volume labelled CIDATA, where cloud-init and the node agent look for it. No seed is fine: a
# machine that was installed from a medium keeps what cloud-init reads of it.
set -eu
seed=/run/clusteros/seed
kept=/var/lib/clusteros/seed
live=/run/clusteros/live/medium.env
# For node-agent status.
notice=/run/clusteros/seeds-ignored

disk_of() { lsblk --noheadings --nodeps --output PKNAME "$1" | grep . || basename "$1"; }
on_medium() { [ -n "$medium" ] && [ "$(disk_of "$1")" = "$medium" ]; }
# Whoever can plug a volume in chooses its bytes. Two file systems are read, and no driver of another one.
volumes() {
  lsblk --raw --noheadings --output PATH,FSTYPE,LABEL | sed -n 's/ \\(vfat\\|iso9660\\) \\(CIDATA\\|cidata\\)$//p'
}
mount_at() {
  type=$(blkid -p -o value -s TYPE "$1") || return
  # FAT knows no owners, ISO 9660 without Rock Ridge neither; the key on them is root's alone.
  case $type in
  vfat) owners=umask=0077 ;;
  iso9660) owners=mode=0400,dmode=0500 ;;
  *)
    echo "clusteros: $1 is labelled CIDATA but holds $type; expected FAT or ISO 9660" >&2
    return 1
    ;;
  esac
  mkdir -p -m 0700 "$2"
  mount -t "$type" -o "ro,nosuid,nodev,noexec,$owners" "$1" "$2"
}
# What a mounted volume holds: a key or token, only settings, or neither, as a hypervisor's cloud-init drive.
kind_at() {
  for folder in "$1"/[Cc][Ll][Uu][Ss][Tt][Ee][Rr][Oo][Ss]; do
    [ -d "$folder" ] || continue
    find "$folder" -maxdepth 1 -iname cluster.key -o -iname cluster.token | grep -q . && echo key || echo settings
    return
  done
  echo foreign
}
kind_of() {
  look=$seed.\${1##*/}
  if [ "$1" = "$mounted" ]; then
    kind_at "$seed"
  elif mount_at "$1" "$look" >&2; then
    kind_at "$look"
    umount "$look" && rmdir "$look" || :
  else
    echo unreadable
  fi
}
# The stick that a live system runs from has a seed too: any other comes before it, but no foreign one before its key.
rank_of() {
  if on_medium "$1"; then place=medium; else place=drive; fi
  case $place-$(kind_of "$1") in
  drive-key) echo 5 ;;
  drive-settings) echo 4 ;;
  medium-key) echo 3 ;;
  drive-foreign) echo 2 ;;
  medium-*) echo 1 ;;
  *) echo 0 ;;
  esac
}
tell() {
  echo "clusteros: $1" >&2
  echo "$1" >"$notice.new"
  mv "$notice.new" "$notice"
}

# As findmnt(8) says it, without starting it: the source, and of a bind mount its folder.
mounted=
while read -r _ _ _ folder place rest; do
  [ "$place" = "$seed" ] || continue
  rest=\${rest#* - }
  rest=\${rest#* }
  mounted=\${rest%% *}
  [ "$folder" = / ] || mounted="$mounted[$folder]"
done </proc/self/mountinfo
# udev starts this once more for each volume, also for the one that is mounted.
case $mounted in
'' | *"[$kept]") udevadm settle --timeout=30 --exit-if-exists=/dev/disk/by-label/CIDATA || true ;;
/dev/*[!]]) ;;
*) exit 0 ;;
esac
found=$(volumes)
if [ -z "$found" ]; then
  [ -n "$mounted" ] || [ ! -d "$kept" ] || {
    mkdir -p -m 0700 "$seed"
    mount --bind -o ro,nosuid,nodev,noexec "$kept" "$seed"
  }
  exit 0
fi
[ "$found" != "$mounted" ] || exit 0
medium=
if [ -r "$live" ]; then
  . "$live"
  medium=$(disk_of "$MEDIUM")
fi
# Of equal ones the first stays, and the mounted one is the first.
case $mounted in
'' | *"[$kept]") set -- $found ;;
*) set -- "$mounted" $(echo "$found" | grep -vxF "$mounted") ;;
esac
best=$1
if [ $# -gt 1 ]; then
  mkdir -p "\${seed%/*}"
  top=-1
  rivals=
  for device; do
    # Nothing beats a key: no more is mounted than the choice needs.
    if [ "$top" = 5 ] && ! on_medium "$device"; then rank=0; else rank=$(rank_of "$device"); fi
    [ "$rank" -le "$top" ] || best=$device top=$rank
    [ "$rank" = 1 ] || rivals="$rivals $device"
  done
  others=$(printf '%s\\n' $rivals | grep -vxF "$best" | paste -sd ' ')
  [ -z "$others" ] ||
    tell "several volumes are labelled CIDATA: $best is the seed, and nothing is read from $others; detach what is not meant"
fi
[ "$best" != "$mounted" ] || exit 0
mount_at "$best" "$seed"
[ "$(kind_at "$seed")" = foreign ] || exit 0
[ ! -d "$kept" ] ||
  tell "$best is labelled CIDATA and has no folder clusteros, but hides the seed of the installation; detach it if it is not meant"
# Ours may be on a slower drive, and user-data is taken only once.
udevadm settle --timeout=30 || true
[ "$(volumes)" = "$found" ] || exec "$0"
`,
};

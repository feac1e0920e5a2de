#!/bin/sh
# The steps of a takeover that need a mounted file system. Arguments: an empty folder, a step, and the step's own.
# It runs in a mount namespace of its own, so its end unmounts everything.
set -eu
umask 022
old=$1/old state=$1/state root=$1/root list=$1/kept
mount -t tmpfs -o mode=0700 take-over "$1"
mkdir "$old" "$state" "$root"
shift
# KEPT_FOLDERS of image-layers/base/state.ts.
places='/var/lib/clusteros /etc/userdb /home /var/lib/cloud /var/lib/rancher /var/log/journal /var/spool/slurmd'
# Of 80-clusteros-ethernet.network, as long as nobody has edited it.
stock_network=943e02888d6dc7a655358c469b5947a856d5a597acc98fbc779f5571e6bc6f3e

refuse() {
  echo "$1" >&2
  exit 1
}
# nodiscard: the blocks of the copy are free ones by the time they are moved.
attach() { mount --no-canonicalize -t ext4 -o "$1,nosuid,nodev,noexec,nodiscard,noinit_itable" "$2" "$3"; }

# Everything but the old programs, caches and temporary files.
list_kept() {
  cd "$old"
  find . -mindepth 1 -regextype posix-extended \
    -type d -regex '\./(var|usr|usr/local|usr/local/bin)' -o \
    -regex '\./(boot|dev|proc|run|sys|tmp|\.take-over|var/cache|usr/[^/]*|usr/local/bin/node-agent)' -prune -o \
    -print0 -prune >"$list"
}

# DEVICE. What the next boot would do after a power cut.
replay() { attach rw "$1" "$old"; }

# DEVICE. Prints bytes and files to keep, then free blocks and their size.
measure() {
  e2fsck -fn "$1" >"$list" 2>&1 ||
    refuse "$(tail -n 6 "$list"; echo 'the old root has errors: repair partition 3 with e2fsck -f')"
  attach ro,noload "$1" "$old"
  [ -s "$old/etc/machine-id" ] && [ -d "$old/var/lib/clusteros" ] ||
    refuse 'no node has run from this disk: install with wipe instead'
  for place in $places /etc /var /var/lib /var/log /var/spool; do
    [ ! -L "$old$place" ] || refuse "$place is a symbolic link: make it a folder of the old root"
  done
  elsewhere=$(awk '$1 !~ /^#/ && $2 ~ "^/(home|var|var/lib|var/lib/clusteros(/.*)?)/?$" { print $2 }' "$old/etc/fstab")
  [ -z "$elsewhere" ] || refuse "/etc/fstab mounts another file system at $elsewhere: move its files to the old root"
  list_kept
  for unit in --block-size=1 --inodes; do
    du --summarize --total $unit --files0-from="$list" >"$list.du"
    tail -n 1 "$list.du" | cut -f 1
  done
  stat --file-system --format '%f %S' .
}

# DEVICE FILE. Prints it in base64, if it exists.
show() {
  attach ro,noload "$1" "$old"
  [ ! -e "$old/$2" ] || base64 "$old/$2"
}

# DEVICE BYTES INODES. Builds the state's file system in a file of the old root; prints its SHA-256 and its extents.
copy() {
  attach rw,noatime "$1" "$old"
  list_kept
  # Without a name: after a power cut the old system has its free space back.
  (umask 077 && : >.take-over)
  exec 3<>.take-over
  rm .take-over
  file=/proc/self/fd/3
  fallocate --length "$2" $file
  mke2fs -q -F -t ext4 -T default -L state -b 4096 -I 256 -m 0 -N "$3" -J size=48 \
    -E nodiscard,lazy_itable_init=1,lazy_journal_init=1 $file >&2
  attach loop $file "$state"
  mkdir -m 0700 "$state/old-root"
  xargs --null --arg-file="$list" cp --archive --preserve=xattr --parents --target-directory="$state/old-root"
  chmod 0700 "$state/old-root"
  for place in $places; do
    [ ! -d "$state/old-root$place" ] || mv "$state/old-root$place" "$state"
  done
  keep_identity
  sync -f "$state"
  umount "$state"
  sync $file
  e2fsck -fn $file >&2
  sha256sum <$file
  filefrag -s -e -b4096 $file
}

keep_identity() (
  umask 077
  # For restore-identity, in the first boot.
  tar --create --file "$state/identity.tar" --directory "$old/etc" --ignore-failed-read --warning=no-failed-read \
    machine-id passwd shadow group gshadow subuid subgid ssh/ssh_host_ed25519_key ssh/ssh_host_ed25519_key.pub \
    hostname timezone localtime sudoers.d/90-cloud-init-users
  # For admit-user-data: the seed of the installation is this machine's first.
  [ -f "$state/clusteros/seed/user-data" ] && [ -d "$state/cloud" ] || exit 0
  cd "$state/clusteros/seed"
  for name in meta-data network-config user-data vendor-data; do
    [ ! -f $name ] || sha256sum $name
  done | sha256sum | cut -d ' ' -f 1 >"$state/cloud/clusteros-user-data"
)

# STATE ROOT SEED REPORT; input: node.yaml. Gives the new root what identity.tar does not hold.
configure() {
  attach rw "$1" "$state"
  attach rw "$2" "$root"
  mkdir -p "$root/etc/clusteros"
  cat >"$root/etc/clusteros/node.yaml"
  rm -f "$root/etc/clusteros/image-ids"
  cd "$state/old-root/etc"
  for file in clusteros/cluster.key ssh/ssh_host_* ssh/sshd_config.d/* sudoers.d/*; do
    [ ! -e "$file" ] || [ -e "$root/etc/$file" ] || cp --archive --parents "$file" "$root/etc"
  done
  for file in systemd/network/*; do keep_network "$file"; done
  umask 077
  printf '%s\n' "$4" >"$state/clusteros/install.json"
  # By this line, rollout install recognizes its node.
  if mark=$(grep -s '^# rollout install: ' "$3/meta-data"); then echo "$mark" >"$state/clusteros/taken-over"; fi
  sync -f "$state" "$root"
}

keep_network() {
  [ -e "$1" ] || return 0
  [ ! -f "$1" ] || [ "$(sha256sum <"$1")" != "$stock_network  -" ] || return 0
  cp --archive --parents "$1" "$root/etc"
  # The user of systemd-networkd may have another id in this image.
  group=$(grep -s '^systemd-network:' "$root/etc/group" | cut -d : -f 3)
  chown -hR "0:${group:-0}" "$root/etc/$1"
  [ -L "$1" ] || chmod -R g+rX "$root/etc/$1"
  # cloud-init named the interface at each boot, and does not run without its seed.
  case $1 in */10-cloud-init-*.network) ;; *) return 0 ;; esac
  mac=$(sed -n '/^\[Match\]/,/^\[/s/^MACAddress=//p' "$1")
  name=$(sed -n '/^\[Match\]/,/^\[/s/^Name=\([A-Za-z0-9_.-]*\)$/\1/p' "$1")
  [ -z "$mac" ] || [ -z "$name" ] ||
    printf '[Match]\nPermanentMACAddress=%s\n\n[Link]\nName=%s\n' "$mac" "$name" >"$root/etc/${1%.network}.link"
}

"$@"

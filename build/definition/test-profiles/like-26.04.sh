#!/bin/sh
# Makes Debian 13 resemble Ubuntu 26.04, after like-24.04.sh. See ../test-profiles.ts.

divert() {
  dpkg-divert --quiet --local --no-rename --divert "$1.replaced" --add "$1"
  cp -a "$1" "$1.replaced"
  ln -sf "$2" "$1"
}
# Ubuntu keeps these three of GNU's.
for program in /usr/lib/cargo/bin/coreutils/*; do
  name=${program##*/}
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

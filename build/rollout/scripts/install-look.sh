#!/bin/sh
# Prints what an installation needs to know. Arguments: the path in the rule for the disk, if any; then, for a
# takeover, the SHA-256 of the disc.

. ./node-facts.sh
. ./machine-facts.sh
. ./install-stage.sh
fact links ip -json -details address show
fact routes4 ip -json -4 route show
fact routes6 ip -json -6 route show
# With systemd-resolved, /etc/resolv.conf names only the machine itself.
fact resolvers cat /etc/resolv.conf /run/systemd/resolve/resolv.conf
fact devices lsblk --json --bytes --output-all
fact resolved readlink --canonicalize "$1"
fact hostkey ssh-keygen -y -f /etc/ssh/ssh_host_ed25519_key
fact port ss --no-header --listening --tcp 'sport = :22'
fact keys cat "$(getent passwd "${SUDO_USER:-root}" | cut -d : -f 6)/.ssh/authorized_keys"
if [ -n "${2-}" ]; then
  fact user echo "${SUDO_USER:-root}"
  # By subtraction: a walk through /home may take hours.
  fact usage stat --file-system --format '%S %b %f %c %d' /
  fact replaced du --summarize --one-file-system --block-size=1 --exclude=/usr/local /usr /usr/local/bin/node-agent /boot /var/cache
  fact sent find "/var/cache/clusteros/$2"
fi

#!/bin/sh
# Fills the working directory with the files of a node with one root, and with what is hard to copy.
set -eu
mkdir -p etc/clusteros etc/ssh etc/systemd/network home/student srv usr/bin usr/local/bin var/cache var/lib/cloud \
  var/lib/clusteros/seed
for file in etc/machine-id etc/hostname etc/passwd etc/ssh/ssh_host_ed25519_key srv/data usr/bin/old usr/local/bin/own \
  usr/local/bin/node-agent var/cache/old var/lib/clusteros/cluster.key var/lib/clusteros/seed/meta-data \
  var/lib/clusteros/seed/user-data; do
  echo "old ${file##*/}" >$file
done
echo 'UUID=1 / ext4 defaults 0 1' >etc/fstab
echo 'cluster: {name: old}' >etc/clusteros/node.yaml
printf '[Address]\nAddress=192.0.2.7/24\n\n[Match]\nMACAddress=52:54:00:00:00:07\nName=lan0\n' \
  >etc/systemd/network/10-cloud-init-lan0.network
cd home/student
head -c 12M /dev/urandom >results
ln results linked
ln -s /etc/shadow symbolic
truncate --size 2G sparse
mkfifo pipe
echo odd >"$(printf 'line\nbreak \377')"
python3 -c 'import os; os.setxattr("results", "user.note", b"kept")'
chown -hR 1234:1234 .
chmod 2750 .

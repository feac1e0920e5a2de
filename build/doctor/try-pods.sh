#!/bin/sh
# Prints a word for each feature of the kernel that pods lack. Run it in a network namespace that it may change.
# Control groups: cgroups(7), version 2 first.

ip link set lo up || exit 1
grep -qw overlay /proc/filesystems || echo overlay
ip link add pods-bridge type bridge || echo bridge
ip link add pods-vxlan type vxlan id 1 dstport 8472 || echo vxlan
[ -e /proc/sys/net/bridge/bridge-nf-call-iptables ] || echo br_netfilter
for name in cpu cpuset memory pids; do
  grep -qsw "$name" /sys/fs/cgroup/cgroup.controllers ||
    awk -v "name=$name" '$1 == name && $4 == 1 { found = 1 } END { exit !found }' /proc/cgroups || echo "$name"
done
exit 0

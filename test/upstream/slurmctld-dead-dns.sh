#!/usr/bin/env bash
# slurmctld of SLURM 24.11.5 (Debian 13) where the DNS server does not answer: each start takes 10 s longer.
#
# Guess:  it asks no DNS server when slurm.conf has the address of every machine, and the hosts file their names.
# Seen:   it answers within a second where the hosts file names 0.0.0.0, and after 10 s where it does not.
# Why:    it asks for the name of 0.0.0.0, on which it listens, and glibc waits twice 5 s for an answer. The same with each
#         `scontrol reconfigure`, which then ends with "Socket timed out on send/recv operation". systemd-resolved refuses
#         the question at once: this meets machines and containers without it.
# Ours:   the hosts file of each node has a name for 0.0.0.0 (agent/cluster/mesh/hosts-block.ts).
#
# Needs what two-slurm-nodes.sh says. Fails when the behaviour is another one.
set -euo pipefail
. "$(dirname "$0")/two-slurm-nodes.sh"
make_nodes

seen=$(on_two_nodes '
  # A DNS server that says nothing.
  perl -MSocket -e "socket(S, PF_INET, SOCK_DGRAM, 0); bind(S, sockaddr_in(53, INADDR_LOOPBACK)) or die; sleep 90" &
  echo nameserver 127.0.0.1 >/etc/resolv.conf
  start_again() {
    scontrol shutdown slurmctld
    while scontrol ping | grep -q "is UP"; do sleep 0.1; done
    begin=$(date +%s)
    slurmctld 2>/dev/null
    until scontrol ping | grep -q "is UP"; do sleep 0.1; done
    if [ $(($(date +%s) - begin)) -ge 9 ]; then echo "$1: after 10 s"; else echo "$1: at once"; fi
  }
  start_again "no name for 0.0.0.0"
  echo "0.0.0.0 no-address.example" >>/etc/hosts
  start_again "a name for 0.0.0.0"')
printf '%s\n' "$seen"
if [ "$seen" != 'no name for 0.0.0.0: after 10 s
a name for 0.0.0.0: at once' ]; then
  echo 'changed: slurmctld was late by 10 s, and with a name for 0.0.0.0 it was not'
  exit 1
fi
echo 'as found: slurmctld waits for the name of 0.0.0.0 before it answers'

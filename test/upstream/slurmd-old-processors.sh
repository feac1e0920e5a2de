#!/usr/bin/env bash
# slurmd of SLURM 24.11.5 (Debian 13) on a machine that has more or fewer processors than before: it reports the old number.
#
# Guess:  a dynamic node (`slurmd -Z`) registers with the processors of its machine, also after `scontrol reconfigure`.
# Seen:   at its start it does. After SIGHUP it registers with those of the first start on this disk.
# Why:    it reads them from /var/spool/slurmd/hwloc_topo_whole.xml, and a start writes that file only if there is none:
#         its first look at the machine comes before it may write (xcpuinfo.c), and the second finds the file.
# Ours:   the unit of slurmd removes the file before each start (image-layers/slurm/).
#
# Needs what two-slurm-nodes.sh says. Fails when the behaviour is another one.
set -euo pipefail
. "$(dirname "$0")/two-slurm-nodes.sh"
make_nodes

seen=$(on_two_nodes '
  install -d /var/spool/new /var/spool/slurmd
  scontrol shutdown slurmctld
  while scontrol ping | grep -q "is UP"; do sleep 0.1; done
  printf "MaxNodeCount=9\nTreeWidth=65533\n" >>/etc/slurm/slurm.conf
  slurmctld
  until scontrol ping | grep -q "is UP"; do sleep 0.1; done
  processors() {
    sleep 3
    echo "$1: $(scontrol show node new | grep --only-matching "CPUTot=.*" | cut --delimiter=" " --fields=1)"
  }
  boot() {
    HWLOC_SYNTHETIC="pack:1 core:$1 pu:1" slurmd -D -Z -N new --conf Port=6830 &
    processors "a start with $1"
  }
  again() {
    scontrol delete nodename=new
    kill -HUP $!
    processors "$1"
  }
  boot 1
  kill $!
  sleep 1
  scontrol delete nodename=new
  boot 4
  again "SIGHUP"
  kill $!
  sleep 1
  scontrol delete nodename=new
  rm --force /var/spool/slurmd/hwloc_topo_whole.xml
  boot 4
  again "SIGHUP after a start without the file"
  kill $!' 2>/dev/null)
printf '%s\n' "$seen"
if [ "$seen" != 'a start with 1: CPUTot=1
a start with 4: CPUTot=4
SIGHUP: CPUTot=1
a start with 4: CPUTot=4
SIGHUP after a start without the file: CPUTot=4' ]; then
  echo 'changed: after SIGHUP slurmd had the processors of an earlier start'
  exit 1
fi
echo 'as found: slurmd reports the processors of an earlier start'

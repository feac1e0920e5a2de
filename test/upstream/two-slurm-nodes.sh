# Sourced by the scripts about SLURM: `on_two_nodes PROGRAM` runs a shell program as root on
# the first of two nodes, "one" and "two", of a SLURM of Debian 13 without any settings about MPI.
#
# The nodes are two slurmd in namespaces of this machine. Their packages are unpacked into a temporary folder (1 GB).
# Needs root, mmdebstrap, and a kernel that makes namespaces. Set MIRROR for another archive.

SLURM=24.11.5-4+deb13u1
MIRROR=${MIRROR:-http://deb.debian.org/debian}

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# make_nodes [PACKAGE=VERSION...]
make_nodes() {
  mmdebstrap --quiet --variant=minbase --include=iproute2,munge,"slurmctld=$SLURM,slurmd=$SLURM,slurm-client=$SLURM" \
    ${1:+--include="$(IFS=, && echo "$*")"} trixie "$work/root" \
    "deb $MIRROR trixie main" "deb $MIRROR-security trixie-security main" >"$work/log" 2>&1 || {
    cat "$work/log"
    exit 1
  }
  cat >"$work/root/etc/slurm/slurm.conf" <<'CONF'
ClusterName=finding
SlurmctldHost=one
SlurmUser=root
AuthType=auth/munge
StateSaveLocation=/var/spool/slurmctld
SlurmdSpoolDir=/var/spool/%n
SlurmdPidFile=/run/%n.pid
ProctrackType=proctrack/linuxproc
TaskPlugin=task/none
SelectType=select/cons_tres
SelectTypeParameters=CR_CPU
NodeName=one NodeAddr=192.0.2.1 CPUs=2
NodeName=two NodeAddr=192.0.2.2 CPUs=2 Port=6819
PartitionName=all Nodes=ALL Default=YES
CONF
  echo CgroupPlugin=disabled >"$work/root/etc/slurm/cgroup.conf"
  printf '127.0.0.1 localhost\n192.0.2.1 one\n192.0.2.2 two\n' >"$work/root/etc/hosts"
  cat >"$work/root/start" <<'START'
set -eu
mount -t proc proc /proc
mount -t sysfs sysfs /sys
mount -t tmpfs tmpfs /dev/shm
hostname one
# On lo alone neither SLURM nor PRRTE would take an address.
ip link add eth0 type veth peer name eth1
for card in lo eth0 eth1; do ip link set "$card" up; done
ip address add 192.0.2.1/24 dev eth0
ip address add 192.0.2.2/24 dev eth0
install -d -o munge /run/munge
install -d /var/spool/slurmctld /var/spool/one /var/spool/two
setpriv --reuid=munge --regid=munge --clear-groups munged
slurmctld
slurmd -N one
unshare --uts sh -c 'hostname two; slurmd -N two'
timeout 60 sh -c 'until sinfo --noheader --format="%D %T" | grep -qx "2 idle"; do sleep 0.2; done'
START
}

on_two_nodes() {
  env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME=/root OMPI_ALLOW_RUN_AS_ROOT=1 OMPI_ALLOW_RUN_AS_ROOT_CONFIRM=1 \
    unshare --mount --net --pid --fork --uts --ipc --kill-child chroot "$work/root" sh -c ". /start
$1"
}

import { SYSTEM_GROUPS } from '../agent/cluster/accounts/system-groups.ts';
import { BALANCE_TABLE } from '../agent/workloads/k3s/config.ts';
import type { LayerFile } from './layer.ts';

/** How k3s is started and cleaned up after; part of the layer `k3s`. */

/** The agent starts k3s from here, and gives it the images. */
export const K3S_FOLDER = '/usr/lib/clusteros/k3s';

/** Who may use kubectl, besides root. */
export const [, KUBECTL_GROUP] = SYSTEM_GROUPS;

/** Nobody checks the server that the rule names any more. */
const REMOVE_BALANCE = `ExecStopPost=-/usr/sbin/nft "add table ${BALANCE_TABLE}; delete table ${BALANCE_TABLE}"`;

const unit = (kind: 'server' | 'agent', summary: string): LayerFile => ({
  path: `/etc/systemd/system/clusteros-node-k3s-${kind}.service`,
  mode: 0o644,
  text: `[Unit]
Description=Cluster-OS ${summary}
Documentation=https://docs.k3s.io
# Started by node-agent.service, and not stopped with it: pods go on, also while this starts again.
Wants=clusteros-drain.service
StartLimitIntervalSec=0

[Service]
EnvironmentFile=/run/clusteros/units/node-k3s-${kind}.env
ExecStart=${K3S_FOLDER}/start $ARGUMENTS
${REMOVE_BALANCE}
Restart=no
KillMode=process
TimeoutStopSec=30
# The limits of pods are those of their own control groups.
Delegate=yes
TasksMax=infinity
LimitNOFILE=1048576
LimitNPROC=infinity
# Nothing here confines it: it makes the containers of the users.
`,
});

const KUBELET = `${K3S_FOLDER}/kubelet.conf`;

export const K3S_FILES: readonly LayerFile[] = [
  {
    path: KUBELET,
    mode: 0o644,
    text: `# Pods end where jobs need the memory. Of itself, k3s only looks at the disk (1.34).
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
evictionHard: { memory.available: "5%" }
`,
  },
  unit('server', 'Kubernetes server (k3s)'),
  unit('agent', 'pods on this node (k3s)'),
  {
    path: '/etc/systemd/system/node-agent.service.d/k3s.conf',
    mode: 0o644,
    text: `[Service]
# It puts archives of container images where k3s finds them.
ReadWritePaths=-/var/lib/rancher
${REMOVE_BALANCE}
`,
  },
  {
    path: '/etc/systemd/system/clusteros-node-k3s-clean-up.service',
    mode: 0o644,
    text: `[Unit]
Description=Cluster-OS end of all pods on this node
StartLimitIntervalSec=0

[Service]
Type=oneshot
EnvironmentFile=/run/clusteros/units/node-k3s-clean-up.env
ExecStart=${K3S_FOLDER}/clean-up $ARGUMENTS
`,
  },
  {
    path: `${K3S_FOLDER}/start`,
    mode: 0o755,
    text: `#!/bin/sh
# start DATA KUBERNETES-SEAT [--restore SNAPSHOT|own] ARGUMENT...: runs k3s with its data. Those of another membership
# would keep it from this one: they are set aside, and one such copy is kept. With another seat in the same Kubernetes that
# is the database of a server alone: volumes and images stay. With --restore a server begins with a snapshot, or with a
# copy of what it had, as the only member.
set -eu
data=$1 membership=$2 snapshot=
shift 2
if [ "$1" = --restore ]; then
  snapshot=$2
  shift 2
fi
# Of k3s, below /etc/rancher, which is a link to here: the password of this node, and what gives kubectl access. Files in the
# second folder get its group.
access=\${data%/*}/etc/k3s
mkdir -p "$access"
chmod 0750 "$access"
! chgrp ${KUBECTL_GROUP.name} "$access" || chmod g+s "$access"
mark=$data/clusteros-membership
belongs_to() {
  mkdir -p "$data/agent/images"
  echo "$1" >"$mark.new"
  sync -d "$mark.new"
  mv "$mark.new" "$mark"
  sync -f "$data" "\${data%/*}"
}
begin_alone() {
  # Without data it does not read token-file (k3s 1.34), which is beside the configuration.
  K3S_TOKEN=$(cat "\${3%/*}/server-token") ${K3S_FOLDER}/k3s "$@" --cluster-reset
}
was=$(cat "$mark" 2>/dev/null || :)
if [ "$was" != "$membership" ]; then
  [ ! -e "$data" ] || ${K3S_FOLDER}/clean-up "$data"
  begins=\${membership%-*}-begins
  if [ "$was" = "$begins" ]; then
    # It was cut off when it began: what it made is no database yet.
    rm -rf "$data/server"
  elif [ "\${was%-*}" != "\${membership%-*}" ]; then
    if [ -e "$data" ]; then
      rm -rf "$data.old"
      mv "$data" "$data.old"
    fi
  elif [ -e "$data/server" ]; then
    rm -rf "$data.old"
    mkdir "$data.old"
    mv "$data/server" "$data.old/"
  fi
  belongs_to "$begins"
  case $snapshot in
    '') ;;
    own)
      cp -a "$data.old/server" "$data/"
      rm -f "$data/server/db/reset-flag"
      begin_alone "$@"
      ;;
    *) begin_alone "$@" --cluster-reset-restore-path="$snapshot" ;;
  esac
  # The whole file system may take seconds: only for a database that was restored.
  [ -z "$snapshot" ] || sync -f "$data"
  belongs_to "$membership"
fi
# k3s reads all files there; its own is the first.
mkdir -p "$data/agent/etc/kubelet.conf.d"
cp ${KUBELET} "$data/agent/etc/kubelet.conf.d/50-clusteros.conf"
for archive in ${K3S_FOLDER}/images/*; do
  [ ! -e "$archive" ] || ln -sf "$archive" "$data/agent/images/"
done
[ ! -e /run/systemd/container ] || ${K3S_FOLDER}/in-container "$data"
exec ${K3S_FOLDER}/k3s "$@"
`,
  },
  {
    path: `${K3S_FOLDER}/in-container`,
    mode: 0o755,
    text: `#!/bin/sh
# in-container DATA: prepares a container for k3s, without a change to the machine. The container has to have the rights of
# build/docker/spec.ts.
set -eu
etc=$1/agent/etc
mkdir -p "$etc/kubelet.conf.d" "$etc/containerd/config-v3.toml.d" /run/clusteros/k3s/sys
is_mounted() {
  grep -q " $1 " /proc/self/mounts
}
# The container has a network of its own: pods need its settings. All others in /proc/sys are those of the machine.
if ! is_mounted /proc/sys/net; then
  mount --bind /proc/sys/net /proc/sys/net
  mount -o remount,bind,rw /proc/sys/net
fi
# A kubelet sets these for the whole machine, and exits where it cannot. It finds what it wants, and the machine keeps its own.
while read -r name value; do
  place=/proc/sys/$(echo "$name" | tr . /)
  is_mounted "$place" && continue
  echo "$value" >"/run/clusteros/k3s/sys/$name"
  mount --bind "/run/clusteros/k3s/sys/$name" "$place"
done <<SETTINGS
kernel.keys.root_maxbytes 25000000
kernel.keys.root_maxkeys 1000000
kernel.panic 10
kernel.panic_on_oops 1
vm.overcommit_memory 1
vm.panic_on_oom 0
SETTINGS
# A kubelet reads the kernel's log, which is the machine's too: here it is empty.
[ -e /dev/kmsg ] || touch /dev/kmsg
is_mounted /dev/kmsg || mount --bind /dev/null /dev/kmsg
# The machine may have control groups of version 1, which kubelets refuse from Kubernetes 1.35 on.
cat >"$etc/kubelet.conf.d/50-container.conf" <<KUBELET
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
failCgroupV1: false
KUBELET
# Without CAP_SYS_RESOURCE no process may be made less likely to be killed than its parent.
cat >"$etc/containerd/config-v3.toml.d/50-container.toml" <<CONTAINERD
version = 3
[plugins.'io.containerd.cri.v1.runtime']
  restrict_oom_score_adj = true
CONTAINERD
# k3s reads that folder since March 2026 (k3s-io/k3s#13680). An older one, once unpacked, does not name it.
template=$etc/containerd/config-v3.toml.tmpl
[ ! -e "$template" ] || exit 0
K3S_DATA_DIR=$1 ${K3S_FOLDER}/k3s crictl --version
grep -qF config-v3.toml.d "$1/data/current/bin/k3s" || cat >"$template" <<TEMPLATE
imports = ["$etc/containerd/config-v3.toml.d/*.toml"]
{{ template "base" . }}
TEMPLATE
`,
  },
  {
    path: `${K3S_FOLDER}/clean-up`,
    mode: 0o755,
    text: `#!/bin/sh
# clean-up DATA [forget]: ends the pods that k3s has left running on this node, and removes their mounts, links and rules,
# and the access that this node had. With "forget" also all that k3s has on the disk.
set -u
data=$1
rm -f "\${data%/*}/etc/k3s/k3s.yaml"
pods=
with_children() {
  for pid; do
    pods="$pods $pid"
    with_children $(pgrep -P "$pid")
  done
}
with_children $(pgrep -f "^$data/data/.*/containerd-shim")
[ -z "$pods" ] || kill -KILL $pods

awk '{ print $2 }' /proc/self/mounts | sort -r | while read -r place; do
  case $place in
    /run/k3s/* | /run/netns/cni-* | /var/lib/kubelet/* | "$data"/*) umount --lazy "$place" ;;
  esac
done
rm -rf /run/k3s /run/netns/cni-* /var/lib/cni
for link in cni0 flannel.1 flannel-v6.1 kube-ipvs0; do
  [ ! -e "/sys/class/net/$link" ] || ip link delete "$link"
done
nft delete table ${BALANCE_TABLE} 2>/dev/null
# An image has no iptables but that of k3s.
PATH=$PATH:$data/data/current/bin/aux
for family in iptables ip6tables; do
  command -v "$family-save" >/dev/null || continue
  "$family-save" | grep -v -e KUBE- -e CNI- -e FLANNEL -e flannel | "$family-restore"
done
[ "\${2-}" != forget ] || rm -rf "$data" "$data.old" "\${data%/*}/etc"
exit 0
`,
  },
];

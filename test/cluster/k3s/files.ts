import * as path from 'node:path';
import { K3S_FOLDER, k3s } from '../../../image-layers/k3s/layer.ts';
import { PINNED_NODE } from '../agent-bundle.ts';
import type { NamespaceOptions } from '../namespaces/cluster.ts';

/**
 * `CLUSTEROS_K3S=/path/to/k3s`: the real one, fetched or built by hand, with an archive of the pause image beside it,
 * `pause.tar`, and a template of containerd's configuration where this machine needs one.
 */
export const REAL_K3S = process.env.CLUSTEROS_K3S;

export const PAUSE = 'docker.io/clusteros/pause:1';
const TEMPLATE = 'config-v3.toml.tmpl';

/** What an image with the layer `k3s` has below /usr/lib, with the stand-in unless there is a real k3s. */
export function k3sHosts(): Pick<NamespaceOptions, 'files' | 'containers'> {
  const scripts = k3s.files.filter((file) => file.path.startsWith(K3S_FOLDER));
  const program = REAL_K3S === undefined ? standIn() : real(REAL_K3S);
  return {
    files: [...scripts, { path: `${K3S_FOLDER}/k3s`, mode: 0o755, text: `#!/bin/sh\n${program}` }],
    containers: REAL_K3S !== undefined,
  };
}

function standIn(): string {
  return `exec '${PINNED_NODE}' '${path.join(import.meta.dirname, 'stand-in-program.ts')}' "$@"\n`;
}

/** All hosts have the control groups of this machine: each kubelet gets a part of its own. */
function real(program: string): string {
  const folder = path.dirname(program);
  return `name=$(hostname)
for controller in /sys/fs/cgroup/*/; do
  mkdir -p "$controller$name"
  for file in cpuset.cpus cpuset.mems; do
    [ ! -e "$controller$file" ] || cat "$controller$file" >"$controller$name/$file"
  done
done
mkdir -p /var/lib/rancher
case $1 in server | agent)
  data=$(sed -n 's/.*"data-dir": "\\(.*\\)".*/\\1/p' "$3")
  ln -sfn "\${data%/*}/etc" /etc/rancher
  ln -sf '${folder}/pause.tar' "$data/agent/images/"
  mkdir -p "$data/agent/etc/containerd"
  [ ! -e '${folder}/${TEMPLATE}' ] || cp '${folder}/${TEMPLATE}' "$data/agent/etc/containerd/"
  set -- "$@" --pause-image ${PAUSE} --kubelet-arg "cgroup-root=/$name"
  ;;
esac
exec '${program}' "$@"
`;
}

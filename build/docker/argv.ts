/** The quick cluster as command lines of docker(1). Pure. */
import { STOP_SECONDS } from '../../image-layers/roles/layer.ts';
import {
  DEVICES,
  LABELS,
  mountsOf,
  type NodeSpec,
  networkOf,
  type QuickCluster,
  rightsOf,
  SEED_PLACE,
  TMPFS,
} from './spec.ts';

/** Creates and starts a node, with the volumes that it lacks. Never --privileged: a host may lack a capability, and it is too much. */
export function runArgv(cluster: QuickCluster, node: NodeSpec): string[] {
  return ['run', '--detach', ...containerWords(cluster, node, mountsOf(cluster, node))];
}

/** What follows `docker run` or `docker create`. */
export function containerWords(
  cluster: QuickCluster,
  node: NodeSpec,
  mounts: ReturnType<typeof mountsOf>,
): string[] {
  return [
    ...['--tty', '--name', node.container, '--hostname', node.name],
    ...labels(cluster, node).flatMap((label) => ['--label', label]),
    ...['--network', networkOf(cluster), '--ip', node.address, '--stop-timeout', String(STOP_SECONDS)],
    ...flagsOfRights(cluster),
    ...TMPFS.flatMap((place) => ['--tmpfs', place]),
    ...['--volume', `${cluster.seed}:${SEED_PLACE}:ro`],
    ...mounts.flatMap(({ name, place }) => [
      '--mount',
      `source=${name},target=${place},volume-label=${LABELS.cluster}=${cluster.name}`,
    ]),
    ...Object.entries(node.environment).flatMap(([name, value]) => ['--env', `${name}=${value}`]),
    cluster.image,
  ];
}

/** A container that goes when its script has ended, with the rights of a node. */
export function trialArgv(image: string, script: string, runsPods = true): string[] {
  const words = ['--network', 'none', '--entrypoint', 'sh'];
  return ['run', '--rm', ...words, ...flagsOfRights({ runsPods }), image, '-c', script];
}

function flagsOfRights(cluster: Pick<QuickCluster, 'runsPods' | 'devices'>): string[] {
  const { capabilities, security } = rightsOf(cluster);
  return [
    ...['--cgroupns', 'private', '--cap-drop', 'ALL'],
    ...capabilities.flatMap((capability) => ['--cap-add', capability]),
    ...[...DEVICES, ...(cluster.devices ?? [])].flatMap((device) => ['--device', device]),
    ...security.flatMap((option) => ['--security-opt', option]),
  ];
}

export function networkArgv(cluster: QuickCluster): string[] {
  const label = `${LABELS.cluster}=${cluster.name}`;
  return ['network', 'create', '--subnet', cluster.subnet, '--label', label, networkOf(cluster)];
}

export function volumeArgv(cluster: QuickCluster, volume: string): string[] {
  return ['volume', 'create', '--label', `${LABELS.cluster}=${cluster.name}`, volume];
}

function labels(cluster: QuickCluster, node: NodeSpec): string[] {
  return [
    `${LABELS.cluster}=${cluster.name}`,
    `${LABELS.node}=${node.name}`,
    `${LABELS.address}=${node.address}`,
  ];
}

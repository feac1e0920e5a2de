import type { Settings } from '../../base/config/settings.ts';
import { K3S_COMPONENTS } from '../../base/config/workloads.ts';
import { serviceAddress } from '../../cluster/mesh/address.ts';
import type { NodeUnit } from '../../runtime/contract/workload.ts';

/** In an image with the layer `k3s`; see image-layers/k3s/. */
const FOLDER = '/usr/lib/clusteros/k3s';
export const K3S = `${FOLDER}/k3s`;
/** Starts k3s with the data that belong to its membership. */
const START = `${FOLDER}/start`;
const CLEAN_UP = `${FOLDER}/clean-up`;

/** 10.42.255.3 is the API, wherever its role is. */
export const API_ADDRESS = 3;
/** Of nftables; see `balance.ts`. */
export const BALANCE_TABLE = 'ip clusteros-k3s';
/** In the certificate of every server. */
export const NAME = 'k3s';
export const PORTS = {
  api: 6443,
  kubelet: 10250,
  kubeletHealth: 10248,
  vxlan: 8472,
  etcd: '2379-2380',
} as const;
/** k3s's own range of the pods is that of the mesh. */
export const RANGES = { pods: '10.44.0.0/16', services: '10.43.0.0/16', dns: '10.43.0.10' } as const;

/** Before the name of a label in Kubernetes: kubelets may set none of Kubernetes' own domains. */
export const LABELS = 'clusteros.io/';
export const ID_LABEL = `${LABELS}id`;
/** Of a node that was to leave the cluster. */
export const LEAVING_LABEL = `${LABELS}leaving`;

/**
 * The program of a node that is a server, or runs pods only.
 *
 * @param mark see `markOf`
 * @param snapshot file with which a server begins that does not have the data of this membership yet; `own`: with what it has
 */
export function k3sUnit(
  kind: 'server' | 'agent',
  { data, config }: Places,
  mark: string,
  node: readonly string[],
  snapshot?: string,
): NodeUnit {
  const restore = snapshot === undefined ? [] : ['--restore', snapshot];
  return {
    name: `node-k3s-${kind}`,
    argv: [START, data, mark, ...restore, kind, '--config', config],
    configDigest: [mark, ...node].join(),
  };
}

/** Ends the pods of this node, which go on without k3s, and removes what belongs to them; with `forget` its data too. */
export function cleanUpUnit({ data }: Pick<Places, 'data'>, forget?: 'forget'): NodeUnit {
  const argv = [CLEAN_UP, data, ...(forget === undefined ? [] : [forget])] as const;
  return { name: 'node-k3s-clean-up', argv, configDigest: '' };
}

export interface Node {
  readonly id: string;
  readonly name: string;
  /** In the mesh. */
  readonly address: string;
  readonly settings: Pick<Settings, 'mesh' | 'workloads'>;
}

/** Of k3s, absolute. */
export interface Places {
  readonly data: string;
  readonly config: string;
  readonly serverToken: string;
  readonly agentToken: string;
  /** Where kubectl looks: /etc/rancher/k3s/k3s.yaml. */
  readonly kubeconfig: string;
}

function common({ id, name, address, settings }: Node, { data }: Places) {
  return {
    'data-dir': data,
    'node-name': name,
    'node-ip': address,
    'flannel-iface': settings.mesh.interface,
    'node-label': [`${ID_LABEL}=${id}`],
  };
}

/**
 * Configuration of a server. JSON is YAML too (YAML 1.2, 1.3). Pure.
 *
 * @param join mesh address of another server; absent for the first one. k3s ignores it once it has joined
 */
export function serverConfig(node: Node, places: Places, join: string | undefined): string {
  const { components } = node.settings.workloads['k3s-server'];
  return text({
    ...common(node, places),
    ...(join === undefined ? { 'cluster-init': true } : { server: `https://${join}:${PORTS.api}` }),
    'token-file': places.serverToken,
    'agent-token-file': places.agentToken,
    'advertise-address': node.address,
    'tls-san': [apiAddress(node.settings), NAME],
    'cluster-cidr': RANGES.pods,
    'service-cidr': RANGES.services,
    'cluster-dns': RANGES.dns,
    'flannel-backend': 'vxlan',
    disable: K3S_COMPONENTS.filter((name) => !components.includes(name)),
    // Its folder has a group for it.
    'write-kubeconfig-mode': '0640',
    // The agents take and keep them: see `snapshots/`.
    'etcd-disable-snapshots': true,
    'etcd-arg': ['enable-grpc-gateway=true'],
  });
}

/** Configuration of a node that only runs pods. Pure. */
export function agentConfig(node: Node, places: Places): string {
  return text({
    ...common(node, places),
    server: apiUrl(node.settings),
    'token-file': places.agentToken,
  });
}

/** At the address that moves. Pure. */
export function apiUrl(settings: Pick<Settings, 'mesh'>): string {
  return `https://${apiAddress(settings)}:${PORTS.api}`;
}

export function apiAddress({ mesh }: Pick<Settings, 'mesh'>): string {
  return serviceAddress(mesh.range, API_ADDRESS);
}

function text(config: object): string {
  return `${JSON.stringify(config, undefined, 2)}\n`;
}

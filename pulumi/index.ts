/** Cluster-OS in programs of Pulumi; docs/guides/pulumi.md shows how to use it. */
export { Cluster, type ClusterArgs } from './cluster.ts';
export { ClusterNode, type ClusterNodeArgs } from './cluster-node.ts';
export { machinesIn } from './inventory.ts';

/** The machines of `machines.yaml`, which run Cluster-OS, become one cluster. docs/guides/pulumi.md shows how to run this. */
import * as pulumi from '@pulumi/pulumi';
import { Cluster, machinesIn } from 'clusteros-pulumi';

const nodes = await machinesIn('machines.yaml');

const lab = new Cluster('lab', {
  clusterKey: new pulumi.Config().requireSecret('clusterKey'),
  settings: { consensus: { expect: Object.keys(nodes).length } },
  nodes,
});

export const { clusterId, meshAddresses } = lab;

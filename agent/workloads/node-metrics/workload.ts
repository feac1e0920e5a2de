import type { NodeWorkload } from '../../runtime/contract/workload.ts';

const PROGRAM = '/usr/bin/prometheus-node-exporter';

/** Processors, memory, disks and network of every node for Prometheus, on its address in the mesh alone. */
export const nodeMetrics: NodeWorkload = {
  name: 'node-metrics',
  placement: 'every',
  ports: ({ workloads }) => {
    const { port } = workloads['node-metrics'];
    return [{ port, protocol: 'tcp', audience: 'mesh', summary: 'node exporter', boundToMesh: true }];
  },
  units: ({ address, settings }) => {
    const listen = `${address}:${settings.workloads['node-metrics'].port}`;
    return [
      {
        name: 'node-metrics',
        // Its unit cannot reach systemd, and each scrape would log that.
        argv: [PROGRAM, '--no-collector.systemd', `--web.listen-address=${listen}`],
        configDigest: listen,
      },
    ];
  },
  // The job that the rules and dashboards of Prometheus' node-mixin look for.
  scrape: ({ workloads }) => ({ job: 'node', port: workloads['node-metrics'].port }),
};

import { defineLayer } from '../folder.ts';

/** What Prometheus wants to know of a machine. */
export const nodeMetrics = defineLayer(new URL('./files', import.meta.url), {
  name: 'node-metrics',
  summary: "Prometheus' node exporter, on the mesh",
  packages: { all: ['prometheus-node-exporter'] },
  // It would be open to the whole LAN.
  units: [{ unit: 'prometheus-node-exporter.service', state: 'masked' }],
  users: ['clusteros-metrics'],
});

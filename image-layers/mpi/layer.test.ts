import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PORTS } from '../../agent/workloads/slurm/config.ts';
import { mpi } from './layer.ts';

test('Open MPI listens only on the ports that the firewall opens for jobs', () => {
  const first = Number(setting('openmpi-mca-params.conf', 'btl_tcp_port_min_v4'));
  const count = Number(setting('openmpi-mca-params.conf', 'btl_tcp_port_range_v4'));
  assert.equal(`${first}-${first + count - 1}`, PORTS.jobs);
});

test('every program that connects MPI processes uses the mesh', () => {
  assert.equal(setting('openmpi-mca-params.conf', 'btl_tcp_if_include'), 'wg0');
  assert.equal(setting('prte-mca-params.conf', 'prte_if_include'), 'wg0');
  assert.equal(setting('ucx.conf', 'UCX_NET_DEVICES'), 'wg0');
});

function setting(file: string, name: string): string | undefined {
  const text = mpi.files.find(({ path }) => path.endsWith(`/${file}`))?.text;
  return new RegExp(`^${name} ?= ?(.*)$`, 'm').exec(text ?? '')?.[1];
}

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { meshRange } from '../../../settings/ranges.ts';
import { K3S_RANGES } from '../../workloads/k3s/ranges.ts';
import type { Link } from '../engine/resources.ts';
import { rangeOverlap } from './overlaps.ts';

const RANGES = [meshRange('10.42.0.0/16'), ...K3S_RANGES];
const lan = (address: string, prefix: number): Link => ({
  ...{ name: 'bond0', index: 2, mac: '', multicast: true },
  addresses: [{ family: 'IPv4', address, prefix, broadcast: undefined }],
});
const route = (name: string, to: string, mask: string) =>
  `${name}\t${to}\t0101A8C0\t0003\t0\t0\t0\t${mask}\t0\t0\t0\n`;
const said = (links: readonly Link[], table = '') =>
  rangeOverlap(links, table, 'wg0', RANGES).map(({ summary }) => summary);

test('a LAN that contains a range is reported although the address is outside of it', () => {
  assert.deepEqual(said([lan('10.40.0.10', 13)]), [
    'the network 10.40.0.10/13 of bond0 overlaps the mesh range 10.42.0.0/16',
  ]);
  assert.match(said([lan('10.44.3.1', 24)]).join(), /Kubernetes pod range/);
  assert.deepEqual(said([lan('10.40.0.10', 15)]), []);
});

test("a route into a range is reported, but not the cluster's own or a default route", () => {
  assert.deepEqual(said([], route('eno1', '00072A0A', '00FFFFFF')), [
    'the route 10.42.7.0/24 of eno1 overlaps the mesh range 10.42.0.0/16',
  ]);
  const own = [
    route('wg0', '00002A0A', '0000FFFF'),
    route('flannel.1', '00012C0A', '00FFFFFF'),
    route('cni0', '00002C0A', '00FFFFFF'),
    route('eno1', '00000000', '00000000'),
    route('tun0', '00000000', '00000080'),
  ];
  assert.deepEqual(said([], own.join('')), []);
});

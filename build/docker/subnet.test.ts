import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertSubnetApart } from './subnet.ts';

test('a subnet that overlaps the mesh, or the pods of a cluster with k3s, is refused', () => {
  assert.throws(() => assertSubnetApart('10.40.0.0/13', '10.42.0.0/16', false), /overlaps the mesh range/);
  assert.throws(() => assertSubnetApart('10.44.1.0/24', '10.42.0.0/16', true), /Kubernetes pod range/);
  assert.doesNotThrow(() => assertSubnetApart('10.44.1.0/24', '10.42.0.0/16', false));
});

test('the advised subnet is free', () => {
  assert.throws(() => assertSubnetApart('10.90.0.0/16', '10.0.0.0/8', false), {
    fix: 'choose another network: --subnet 172.28.0.0/16',
  });
});

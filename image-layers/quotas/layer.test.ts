import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Layer } from '../layer.ts';
import { adoptedLayers, layersFor } from '../layers.ts';

const NONE = {
  slurm: false,
  accounting: false,
  mpi: false,
  k3s: false,
  jupyterhub: false,
  job_logins: false,
};

function hasAllModules(layers: readonly Layer[]): boolean {
  return layers.some(({ packages }) => packages['ubuntu-24.04']?.includes('linux-image-generic'));
}

test('a virtual Ubuntu 24.04 gets all kernel modules with home, and an adopted one no kernel', () => {
  assert.equal(hasAllModules(layersFor('qcow2', { ...NONE, home: true }, 'ubuntu-24.04')), true);
  assert.equal(hasAllModules(layersFor('qcow2', { ...NONE, home: false }, 'ubuntu-24.04')), false);
  assert.equal(hasAllModules(adoptedLayers({ ...NONE, home: true }, 'ubuntu-24.04')), false);
});

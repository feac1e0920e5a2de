import assert from 'node:assert/strict';
import { test } from 'node:test';
import { makePlan } from './make-plan.ts';
import { definitionSchema } from './schema.ts';

function planOf(base: string | object, nvidia: object = {}) {
  const settings = definitionSchema.parse({ base, layers: { nvidia: true }, nvidia });
  const host = { family: 'debian', aptSources: [], sourceDateEpoch: undefined } as const;
  return makePlan({ ...settings, files: [], environments: [], origin: 'cluster.yaml' }, host);
}

test("Ubuntu gets its signed modules of the setting's branch, and compiles nothing", () => {
  assert.deepEqual(planOf('ubuntu-24.04').nvidia, { branch: 580, sources: [] });
  assert.deepEqual(planOf('ubuntu-26.04', { branch: '595', modules: 'open' }).ownPackages, [
    'linux-modules-nvidia-595-server-open-generic',
    'nvidia-headless-no-dkms-595-server-open',
    'nvidia-utils-595-server',
  ]);
});

test('Debian compiles the modules apart, and its image names neither DKMS nor headers', () => {
  for (const [base, wanted, source] of [
    ['debian-13', {}, 'nvidia-kernel-dkms'],
    ['debian-13', { modules: 'open' }, 'nvidia-open-kernel-dkms'],
    ['debian-13', { branch: 535 }, 'nvidia-tesla-535-kernel-dkms'],
    ['debian-12', { branch: 535 }, 'nvidia-kernel-dkms'],
  ] as const) {
    const plan = planOf(base, wanted);
    assert.deepEqual(plan.nvidia?.sources, ['linux-headers-amd64', source]);
    assert.doesNotMatch(plan.packages.join(' '), /dkms|headers/);
    assert.deepEqual(plan.apt.components, ['main', 'contrib', 'non-free', 'non-free-firmware']);
  }
});

test("a branch that Debian lacks needs NVIDIA's repository, and the error names those that it has", () => {
  const fix = /550, or to 535 .*base\.repositories/;
  assert.throws(() => planOf('debian-13', { branch: 580 }), { code: 'nvidia.branch', fix });
  assert.throws(() => planOf('debian-13', { branch: 535, modules: 'open' }), { code: 'nvidia.branch' });
  const repositories = [{ url: 'https://nvidia.example/debian13', suite: '/', key: 'nvidia.asc' }];
  const { nvidia } = planOf({ name: 'debian-13', repositories }, { branch: 590, modules: 'open' });
  assert.deepEqual(nvidia, { branch: 590, sources: ['linux-headers-amd64', 'nvidia-kernel-open-dkms'] });
});

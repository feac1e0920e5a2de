import assert from 'node:assert/strict';
import { test } from 'node:test';
import { jupyterhub } from '../../../image-layers/jupyterhub/layer.ts';
import { DEFAULT_SETTINGS, settingsSchema } from '../../base/config/settings.ts';
import { PORTS } from '../slurm/config.ts';
import { createSlurmNode } from '../slurm/node.ts';
import { renderHubSettings } from './config.ts';

const text = (name: string) => jupyterhub.files.find(({ path }) => path.endsWith(`/${name}`))?.text ?? '';

test('the hub gets every setting that its configuration reads', () => {
  const document = JSON.parse(
    renderHubSettings({
      address: '10.42.255.5',
      stateFolder: '/var/lib/clusteros/jupyterhub',
      selfArgv: ['/usr/local/bin/node-agent'],
      settings: DEFAULT_SETTINGS.workloads.jupyterhub,
      hasJobs: true,
      fingerprint: '0123abcd',
    }),
  );
  assert.deepEqual(document.proxy, ['/usr/local/bin/node-agent', 'notebook-proxy', '--']);
  assert.deepEqual(document.limits, { cores: 4, memory: 8, hours: 24 });
  assert.equal(document.idleSeconds, 7200);
  const read = [...text('jupyterhub_config.py').matchAll(/\bsettings(?:\[|\.get\()'(\w+)'/g)].map(
    ([, name]) => name,
  );
  assert.deepEqual(new Set(read), new Set(Object.keys(document)));
});

test('limits of notebooks are whole numbers above 0', () => {
  for (const limits of [{ cores: 0 }, { memory: 1.5 }, { hours: '8; rm -rf /' }, { idle: -1 }]) {
    assert.ok(!settingsSchema.safeParse({ workloads: { jupyterhub: limits } }).success);
  }
});

test('notebooks listen where jobs may, and where no outgoing connection takes their port', () => {
  const [, first, end] = /PORTS = range\((\d+), (\d+)\)/.exec(text('clusteros_notebooks.py')).map(Number);
  const open = createSlurmNode()
    .ports(DEFAULT_SETTINGS)
    .find(({ isRest }) => isRest);
  const [least, most] = open.port.split('-').map(Number);
  assert.ok(first >= least && end <= most);
  assert.ok(end <= Number.parseInt(PORTS.jobs, 10));
});

import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import * as path from 'node:path';
import { test } from 'node:test';
import { packageFiles } from '../../bin/build-id.mjs';
import { affected } from './affected.ts';
import { collect, KINDS } from './collect.ts';

const ROOT = path.join(import.meta.dirname, '..', '..');
const tests = collect(ROOT, KINDS).map(({ file }) => file);
const files = [...packageFiles(), ...globSync('{test,agent,build}/**/*.ts', { cwd: ROOT })];
const tree = new Map(
  files.map((file) => [
    file,
    /\.(ts|mjs)$/.test(file) ? readFileSync(path.join(ROOT, file), 'utf8') : undefined,
  ]),
);

const SOME = ['cluster/failover', 'kexec', 'nvidia', 'slurm'].map(
  (name) => `test/integration/${name}.test.ts`,
);
const reachedBy = (file: string) => affected(tree, [file], SOME).map((it) => path.basename(it, '.test.ts'));

test('a change of the agent reaches whatever runs an agent, through bundle and image', () => {
  assert.deepEqual(reachedBy('agent/runtime/roles/lease.ts'), ['failover', 'kexec', 'nvidia', 'slurm']);
  assert.deepEqual(reachedBy('package.json'), ['failover', 'kexec', 'nvidia', 'slurm']);
});

test('a script of the build reaches the tests with images; an optional layer only its own', () => {
  assert.deepEqual(reachedBy('build/rootfs/hooks/setup'), ['kexec', 'nvidia', 'slurm']);
  assert.deepEqual(reachedBy('image-layers/nvidia/layer.ts'), ['nvidia']);
});

test('a file of a layer, new or old, reaches the tests that use the layer', () => {
  assert.deepEqual(reachedBy('image-layers/nvidia/files/usr/lib/clusteros/start-nvidia'), ['nvidia']);
  assert.deepEqual(reachedBy('image-layers/nvidia/files/usr/lib/new.mjs'), ['nvidia']);
  for (const name of ['kexec', 'nvidia', 'slurm'])
    assert.ok(reachedBy('image-layers/base/files/etc/hosts').includes(name), name);
});

test('a helper reaches the tests that use it, and the manual only the checks of the tree', () => {
  assert.deepEqual(reachedBy('test/cluster/slurm/own-jobs.ts'), ['slurm']);
  assert.deepEqual(reachedBy('docs/guides/time.md'), []);
  assert.ok(affected(tree, ['docs/guides/time.md'], tests).includes('test/docs.test.ts'));
  assert.deepEqual(affected(tree, [], tests), []);
});

test('a deleted file reaches those that still import it', () => {
  const without = new Map([...tree].filter(([file]) => file !== 'agent/interface/metrics/render.ts'));
  assert.ok(
    affected(without, ['agent/interface/metrics/render.ts'], tests).includes(
      'agent/interface/metrics/metrics.test.ts',
    ),
  );
});

test('a page, an example or a notice reaches the tests that read it', () => {
  for (const [file, reader] of [
    ['docs/reference/build-events.md', 'build/events.test.ts'],
    ['docs/design/architecture.md', 'agent/program/graph.test.ts'],
    ['docs/agent.md', 'test/promises/surface.test.ts'],
    ['docs/clusteros-build.1', 'test/reference.test.ts'],
    ['examples/frozen.yaml', 'build/definition/schema.test.ts'],
    ['THIRD-PARTY-NOTICES.txt', 'build/agent/components.test.ts'],
  ])
    assert.deepEqual(affected(tree, [file], [reader]), [reader], file);
});

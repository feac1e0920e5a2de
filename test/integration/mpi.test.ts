// needs: images, cpu 1, memory 3 GiB, deadlines, heavy
/** Programs of many processes, in containers of an image with the layer `mpi`. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import * as path from 'node:path';
import { test } from 'node:test';
import { run } from '../../build/host.ts';
import { depth } from '../depth.ts';
import { testEngine } from '../docker/engine.ts';
import { buildWithCli, cli } from '../images.ts';

const CLUSTER = ['--name', 'cosmpi'];
const LIMIT_MS = 600_000;

test('Open MPI and MPICH programs run over two nodes, with srun and mpirun', {
  skip: depth('MPI programs in containers', 4),
}, async (t) => {
  const folder = mkdtempSync(path.join(tmpdir(), 'cos-mpi-'));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  writeFileSync(path.join(folder, 'cluster.yaml'), 'name: cosmpi\nlayers: {mpi: true}\n');
  const { image } = await buildWithCli({
    ...{ output: folder, cwd: folder, args: ['--base', 'debian-13', '--target', 'docker'] },
  });
  const engine = await testEngine();
  const cluster = (...argv: string[]) =>
    run(cli('cluster', ...argv, ...CLUSTER), { env: engine.env, timeoutMs: LIMIT_MS });
  t.after(async () => {
    await cluster('clean');
    await engine.end();
  });
  await cluster('up', '--nodes', '2', '--image', image, '--subnet', '10.96.0.0/16');
  const { stdout } = await cluster('test', '--only', 'slurm.mpi');
  assert.equal(stdout, '1 of 1 check passed\n', 'a check that is skipped has not passed');
});

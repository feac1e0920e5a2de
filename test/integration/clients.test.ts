// needs: images, cpu 1.5, memory 6 GiB, deadlines, heavy
/** Programs that people drive SLURM with. An account starts each on node1, and it computes on the other two. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import * as path from 'node:path';
import { test } from 'node:test';
import { classroom, SOON, user } from '../cluster/notebooks/classroom.ts';
import { allIdle } from '../cluster/slurm/cluster.ts';
import { eventually } from '../cluster/waits.ts';
import { depth } from '../depth.ts';

const FOLDER = path.join(import.meta.dirname, '../cluster/clients');
const PYTHON = '/usr/lib/clusteros/environments/clients/bin/python';
const CLIENTS = {
  Snakefile: "snakemake --jobs 2 --cluster 'sbatch -w {wildcards.node}' >&2 && cat node?.txt | xargs",
  'use_submitit.py': `${PYTHON} use_submitit.py`,
  'use_dask.py': `${PYTHON} use_dask.py`,
  'use_torch.py': `srun -N2 -w node2,node3 ${PYTHON} use_torch.py | grep ^node`,
};

test('real clients compute across nodes', {
  skip: depth('Snakemake, submitit, Dask and PyTorch', 8),
}, async (t) => {
  const { cluster, end } = await classroom('cosclients', '10.123', {
    // submitit asks sacct.
    layers: { accounting: true },
    packages: ['snakemake'],
    environments: { clients: path.join(FOLDER, 'clients.lock') },
    disk: { root: '6GiB' },
  });
  t.after(end);
  const first = cluster.machine('node1');
  await eventually('jobs are accounted for', () => first.must(['sacct']), SOON);
  await user(first, 'add', 'anna');
  for (const [file, command] of Object.entries(CLIENTS)) {
    await t.test(file, async (t) => {
      t.after(async () => {
        await first.must(['scancel', '--user=anna']);
        await allIdle(cluster);
      });
      const options = { input: readFileSync(path.join(FOLDER, file), 'utf8'), timeoutMs: 150_000 };
      assert.equal(
        await first.must(['su', '-', 'anna', '-c', `cat >${file}; ${command}`], options),
        'node2 node3\n',
      );
    });
  }
});

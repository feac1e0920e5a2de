// needs: images, cpu 1, memory 3 GiB, deadlines, heavy
/** What SLURM remembers of its jobs, in containers of an image with the layer `accounting`. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import * as path from 'node:path';
import { test } from 'node:test';
import { holderOf } from '../cluster/leadership.ts';
import type { Machine } from '../cluster/machines.ts';
import { slurmCluster } from '../cluster/slurm/cluster.ts';
import { submit } from '../cluster/slurm/ledger.ts';
import { told } from '../cluster/transcript.ts';
import { eventuallyHolds } from '../cluster/waits.ts';
import { depth } from '../depth.ts';
import { buildWithCli } from '../images.ts';

const ROLE = 'slurm-accounting';
const DEFINITION = `name: cosaccounting
layers: { accounting: true }
node:
  workloads:
    slurm-controller:
      extra: [AccountingStorageEnforce=limits]
`;
const SOON = { deadlineMs: 300_000, everyMs: 2_000 };
const ALICE = ['setpriv', '--reuid=20001', '--regid=20001', '--clear-groups'] as const;

test('jobs continue without accounting, and sacct later shows all of them', {
  skip: depth('accounting in containers, its machine without power', 8),
}, async (t) => {
  const folder = mkdtempSync(path.join(tmpdir(), 'cos-accounting-'));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  writeFileSync(path.join(folder, 'cluster.yaml'), DEFINITION);
  const built = await buildWithCli({
    output: folder,
    cwd: folder,
    args: ['--base', 'debian-13', '--target', 'docker'],
  });
  const { cluster, end } = await slurmCluster('cosaccounting', '10.97.0.0/16', { built });
  t.after(end);
  const nodes = cluster.machines;
  const runs = async (from: Machine, prefix: string) => {
    // Not on a machine that has no power, as long as SLURM does not know.
    const options = [`--nodelist=${from.name}`];
    const { accepted } = await submit(from, { prefix, count: 3, seconds: 1, options });
    assert.equal(accepted.length, 3);
  };
  const shows = (from: Machine, ...prefixes: readonly string[]) =>
    eventuallyHolds(
      `sacct shows the jobs ${prefixes.join(', ')} as completed`,
      async () => {
        const shown = await from.must(
          [
            'sacct',
            '--allusers',
            '--allocations',
            '--noheader',
            '--parsable2',
            '--format=JobName,Account,State',
          ],
          { timeoutMs: 60_000 },
        );
        const ended = prefixes.flatMap((prefix) =>
          [1, 2, 3].map((number) => `${prefix}${number}|lab|COMPLETED`),
        );
        assert.deepEqual(shown.split('\n').filter(Boolean).sort(), ended.sort());
      },
      SOON,
    );

  await told(t, cluster, async () => {
    await eventuallyHolds(
      'slurmctld accounts for its jobs',
      async () => {
        const shown = await nodes[0]?.must(['scontrol', 'show', 'config']);
        assert.match(shown ?? '', /^AccountingStorageType\s*= accounting_storage\/slurmdbd$/m);
      },
      SOON,
    );
    const from = await holderOf(nodes, 'slurm-controller');
    const first = await holderOf(nodes, ROLE);
    const second = nodes.find((machine) => machine !== from && machine !== first);
    assert.ok(second);
    const manage = (...words: readonly string[]) => from.must(['sacctmgr', '--immediate', ...words]);
    await manage('add', 'account', 'lab');
    await manage('add', 'user', 'alice', 'account=lab');
    await from.must(['node-agent', 'role', 'move', ROLE, second.name], { timeoutMs: 150_000 });
    await runs(from, 'before');
    await shows(from, 'before');

    await second.powerCut();
    await runs(from, 'meanwhile');
    await shows(from, 'before', 'meanwhile');

    const next = await holderOf(
      nodes.filter(({ on }) => on),
      ROLE,
    );
    await next.must(['systemctl', 'kill', '--signal=KILL', 'clusteros-role-slurm-database']);
    await runs(from, 'later');
    await shows(from, 'before', 'meanwhile', 'later');

    await manage('modify', 'user', 'alice', 'set', 'maxsubmitjobs=0');
    const { stderr } = await from.exec([...ALICE, 'sbatch', '--wrap=true']);
    assert.match(stderr, /job submit limit/);
  });
});

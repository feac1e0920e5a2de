// needs: images, cpu 2, memory 4 GiB
/** A real k3s beside SLURM on a whole machine: its own kernel, systemd, and control groups of version 2. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import * as path from 'node:path';
import { test } from 'node:test';
import { newKey } from '../cluster/forming.ts';
import { buildWithK3s, IDLE_IMAGE, WITHOUT_K3S } from '../cluster/k3s/real-image.ts';
import { withMachines } from '../cluster/qemu/with-machines.ts';
import { eventuallyHolds } from '../cluster/waits.ts';

const SOON = { deadlineMs: 600_000, everyMs: 10_000 };
/** It ends only once the shutdown has waited for it. */
const JOB = 'until systemctl is-system-running | grep -q stopping; do sleep 5; done; sleep 30; echo finished';

test('pods and jobs share a machine, and its reboot loses neither', { skip: WITHOUT_K3S }, async (t) => {
  const folder = mkdtempSync(path.join(tmpdir(), 'cos-pods-'));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  const image = await buildWithK3s(folder, 'qcow2');
  const seed = { key: newKey(), nodeYaml: 'consensus: { expect: 1, timers: slowest }\n' };
  await withMachines(
    t,
    { machines: 1, image, seed, size: { cpus: 2, memoryMiB: 3072 } },
    async ({ machines: [node] }) => {
      assert.ok(node);
      const shows = (argv: readonly string[], wanted: RegExp) =>
        eventuallyHolds(
          `${argv.join(' ')} shows ${wanted}`,
          async () => assert.match(await node.must(argv), wanted),
          SOON,
        );
      const hasApi = () =>
        node.until(
          'Kubernetes runs',
          ({ roles = [] }) => roles.some(({ summary }) => summary?.startsWith('1 of 1 nodes ready')),
          SOON.deadlineMs,
        );

      await hasApi();
      await shows(['kubectl', 'create', 'deployment', 'web', IDLE_IMAGE], /created/);
      await node.must(['sbatch', '--output=/home/job.out', `--wrap=${JOB}`]);
      await shows(['kubectl', 'get', 'pods'], /web.* Running/);
      await shows(['squeue', '--format=%T'], /RUNNING/);
      const weight = async (slice: string) =>
        Number(await node.readText(`/sys/fs/cgroup/${slice}.slice/cpu.weight`));
      assert.ok(
        (await weight('system')) > 10 * (await weight('kubepods')),
        'services and jobs go before pods',
      );

      await node.hardware.powerdown(SOON.deadlineMs);
      await node.powerOn();
      t.diagnostic(await node.must(['journalctl', '--boot=-1', '--unit=clusteros-drain']));
      assert.equal(await node.readText('/home/job.out'), 'finished\n');
      await hasApi();
      await shows(['kubectl', 'get', 'pods'], /web.* Running/);
      await shows(['sinfo', '--format=%T'], /idle/);
    },
  );
});

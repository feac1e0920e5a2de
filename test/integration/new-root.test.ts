// needs: images, cpu 1.4, memory 3 GiB
/** What a node is outlives its image: another root in place of its own, and it starts as the node that it was. */

import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import * as path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { diskLayout } from '../../build/assemble/disk/partitions.ts';
import { run } from '../../build/host.ts';
import { waitUntilBooted } from '../../qemu/booted.ts';
import type { Machine } from '../../qemu/machine.ts';
import { eventually } from '../cluster/waits.ts';
import { depth } from '../depth.ts';
import { cli, testImage } from '../images.ts';
import { installedMachine } from '../install/machines.ts';
import { readyStatus } from '../nodes.ts';

const MIB = 2 ** 20;
const ROOT_A = diskLayout(8192 * MIB, 3072 * MIB).root;
const ROOTS = depth('the root of a node replaced by that of a fresh image, by BIOS and Secure Boot', 12);

/** What others know a machine by, and who may log in. */
const WHO = [
  'cat /etc/machine-id /etc/hostname',
  'ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub',
  'getent passwd clusteros && id -nG clusteros && ls -A /home/clusteros/.ssh',
  'getent shadow clusteros && ls /etc/sudoers.d',
  'findmnt --noheadings --output SOURCE --target /var/lib/clusteros',
].join(' && ');

/** With control groups of version 2, a job runs in a scope of systemd. This one ends well after a shutdown has begun. */
const JOB = 'until systemctl is-system-running | grep -q stopping; do sleep 5; done; sleep 30; echo finished';
const OUTPUT = '/home/job.out';

describe('the root of a fresh image in place of its own', { skip: ROOTS }, () => {
  let folder: string;
  let fresh: string;
  let seed: string;
  before(async () => {
    folder = mkdtempSync(path.join(tmpdir(), 'cos-new-root-'));
    fresh = path.join(folder, 'fresh.raw');
    const { image } = await testImage('debian-13');
    await run(['qemu-img', 'convert', '-O', 'raw', image, fresh]);
    await run(cli('init', folder), { cwd: folder });
    await run(['ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-f', path.join(folder, 'id')]);
    seed = path.join(folder, 'seed.iso');
    const keys = ['--key', path.join(folder, 'cluster.key'), '--ssh-key', path.join(folder, 'id.pub')];
    await run(cli('seed', ...keys, '--output', seed), { cwd: folder });
  });
  after(() => rmSync(folder, { recursive: true, force: true }));

  for (const firmware of ['bios', 'secureboot'] as const) {
    test(`leaves the node as it was, started by ${firmware}`, async (t) => {
      const own = path.join(folder, firmware);
      const file = path.join(folder, `${firmware}.raw`);
      await run(['cp', '--sparse=always', fresh, file]);
      const disk = { file, format: 'raw', bus: 'nvme', readonly: false, serial: 'NODE' } as const;
      const start = async (withSeed: boolean): Promise<Machine> => {
        const machine = await installedMachine({
          ...{ name: `root-${firmware}`, folder: own, firmware, disk },
          seed: withSeed ? seed : undefined,
        });
        t.after(() => machine.dispose());
        await machine.start();
        return machine;
      };
      const first = await start(true);
      await waitUntilBooted(first);
      const before = await factsOf(first);
      await startJob(first);
      await first.powerdown(10 * 60_000);
      await first.dispose();

      const place = [`seek=${ROOT_A.offset / MIB}`, `skip=${ROOT_A.offset / MIB}`];
      const count = `count=${ROOT_A.length / MIB}`;
      await run(['dd', `if=${fresh}`, `of=${file}`, 'bs=1M', ...place, count, 'conv=notrunc', 'status=none']);

      const second = await start(false);
      await second.waitForConsole(/restarting as the node that it was/, { deadlineMs: 20 * 60_000 });
      await waitUntilBooted(second);
      assert.deepEqual(await factsOf(second), before);
      t.diagnostic(before.who);
      t.diagnostic(await second.guest.must(['journalctl', '--unit=clusteros-drain']));
      assert.equal(await second.guest.readText(OUTPUT), 'finished\n', 'the shutdown waited for the job');
    });
  }
});

async function factsOf(machine: Machine) {
  const { id, cluster, consensus } = await readyStatus(machine);
  assert.equal(consensus?.place, 'voter');
  return { id, cluster: cluster.uuid, who: await machine.guest.must(['sh', '-c', WHO]) };
}

async function startJob({ guest }: Machine): Promise<void> {
  const soon = { deadlineMs: 10 * 60_000, everyMs: 5_000 };
  await eventually(
    'SLURM takes a job',
    () => guest.must(['sbatch', `--output=${OUTPUT}`, `--wrap=${JOB}`]),
    soon,
  );
  await eventually('the job runs', () => guest.readText(OUTPUT), soon);
}

// needs: images, cpu 1, memory 1.5 GiB
/** Most laptops and many desktops have no serial port. Where /dev/console is that port, every write to it fails. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import * as path from 'node:path';
import { test } from 'node:test';
import { writeVolume } from '../../build/assemble/seed/volume.ts';
import { rebootGuest } from '../../qemu/booted.ts';
import { newKey } from '../cluster/forming.ts';
import { seedTexts } from '../cluster/systemd/seed-files.ts';
import { eventually } from '../cluster/waits.ts';
import { depth } from '../depth.ts';
import { testImage } from '../images.ts';
import { bootedMachine, CONSOLE_MS, readyStatus } from '../nodes.ts';

const skip = depth('a machine without a serial port: its first start, and that of a new root', 6);

test('a machine without a serial port becomes a node, and stays it with a new root', { skip }, async (t) => {
  const folder = mkdtempSync(path.join(tmpdir(), 'cos-no-serial-'));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  const seed = path.join(folder, 'seed.iso');
  await writeVolume(seedTexts({ key: newKey() }), 'iso', seed);
  const { image } = await testImage('debian-13');
  const network = [{ kind: 'user', isolated: true, guestPorts: [] }] as const;
  const machine = await bootedMachine({ name: 'no-serial', image, seed, network, noSerialPort: true });
  t.after(() => machine.dispose());
  const { guest } = machine;

  const { id } = await readyStatus(machine);
  const written = await guest.run(['sh', '-c', 'echo >/dev/ttyS0']);
  assert.notEqual(written.exitCode, 0, 'the machine has a serial port');
  await eventually(
    'the screen shows the status',
    async () => (await guest.must(['cat', '/dev/vcs1'])).includes('Cluster-OS node'),
    { deadlineMs: CONSOLE_MS, everyMs: 2_000 },
  );

  await guest.must(['systemctl', 'start', 'clusteros-keep-identity.service']);
  await guest.must(['systemctl', 'stop', 'clusteros-keep-identity.path']);
  await guest.must(['sh', '-c', 'touch /etc/clusteros/new-root && echo stranger >/etc/hostname']);
  await rebootGuest(machine);
  assert.notEqual(await guest.readText('/etc/hostname'), 'stranger\n');
  assert.equal((await readyStatus(machine)).id, id);
});

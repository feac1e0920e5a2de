// needs: images, cpu 1, memory 2 GiB, heavy
/**
 * A guest installs the selector, arms a trial and commits it. Then the real firmware and GRUB start from the disk as it was
 * after each of these writes. In the place of a kernel, each slot prints its name.
 */
import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { closeSync, mkdtempSync, openSync, readSync, rmSync, writeFileSync } from 'node:fs';
import * as path from 'node:path';
import { test } from 'node:test';
import { embeddedScript } from '../../agent/base/host.ts';
import { slotScript } from '../../agent/node/slots/slots.ts';
import { run } from '../../build/host.ts';
import { depth } from '../depth.ts';
import { testImage } from '../images.ts';
import { bootedMachine, makeNode } from '../nodes.ts';
import { withWriteLog, writesIn } from '../upgrade/write-log.ts';

const skip = depth('a power cut after each write of the selector and the commit, by BIOS and Secure Boot', 8);
/** The partition table and both boot partitions. */
const FRONT = 66 * 2 ** 20;
const NAMES = `say() { printf 'if [ $grub_platform = pc ]; then serial; terminal_output serial; fi\\necho STARTS-%s.\\nsleep 600\\n' $1 >$2/boot/grub/$3.cfg; }
mkfs.ext4 -q /dev/vda4 16M; mount /dev/vda4 /mnt; mkdir -p /mnt/boot/grub
say old '' clusteros; say trial /mnt trial; say new /mnt clusteros; umount /mnt`;

test('after a power cut at any write, a machine starts the old, the tried or the kept slot', {
  skip,
}, async (t) => {
  const folder = mkdtempSync('/var/tmp/cos-cuts-');
  t.after(() => rmSync(folder, { recursive: true }));
  const [file, log] = ['disk.raw', 'log'].map((name) => path.join(folder, name));
  const disks = (name) => [{ file: name, format: 'raw', bus: 'virtio', readonly: false, bootIndex: 0 }];
  await run(['qemu-img', 'convert', '-O', 'raw', (await testImage('debian-13')).image, file]);
  const [front, descriptor] = [Buffer.alloc(FRONT), openSync(file, 'r')];
  readSync(descriptor, front);
  closeSync(descriptor);

  const machine = await bootedMachine({ name: 'cuts', moreDisks: disks(withWriteLog(file, log)) });
  t.after(() => machine.dispose());
  for (const input of [
    NAMES,
    slotScript('withdraw.sh', [embeddedScript('node/slots/scripts/select.cfg.in')]),
    `${slotScript('disk.sh')}mount_esp; select_slots 3 4`,
    `${slotScript('disk.sh')}mount_esp; select_slots 4 ''`,
  ])
    await machine.guest.must(['unshare', '--mount', 'sh', '-es'], { input });
  await machine.powerdown();

  const start = async (firmware) => {
    const node = await makeNode({ name: 'cut', firmware, memoryMiB: 256, moreDisks: disks(file) });
    try {
      await node.start();
      return (await node.waitForConsole(/STARTS-(\w+)\./, { deadlineMs: 300_000 }))[1];
    } finally {
      await node.dispose();
    }
  };
  const seen = new Set();
  const started = { bios: [], secureboot: [] };
  for (const { offset, bytes } of writesIn(log)) {
    if (offset >= FRONT) continue;
    bytes.copy(front, offset);
    // Before the first write to a boot partition, the first start divides the disk.
    if ((seen.size === 0 && offset < 2 ** 20) || seen.size === seen.add(hash('sha1', front)).size) continue;
    for (const [firmware, slots] of Object.entries(started)) {
      writeFileSync(file, front, { flag: 'r+' });
      slots.push(await start(firmware));
      if (slots.at(-1) === 'trial') assert.equal(await start(firmware), 'old', 'the start after a trial');
    }
  }
  t.diagnostic(`${seen.size} states of the disk`);
  for (const slots of Object.values(started))
    assert.match(`${slots.join(' ')} `, /^(old ){5,}(trial )+(new )+$/);
});

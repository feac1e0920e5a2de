// needs: images, cpu 1, memory 2 GiB
/**
 * One change of slots by the agent's own steps and the real boot chain. To be quick, this machine stages the bundle, and the
 * test takes the agent's place: upgrade-cluster.test.ts and upgrade-faults.test.ts have whole nodes.
 */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import * as path from 'node:path';
import { test } from 'node:test';
import { embeddedScript } from '../../agent/base/host.ts';
import { parseInspection } from '../../agent/node/slots/fit.ts';
import { slotScript } from '../../agent/node/slots/slots.ts';
import { run } from '../../build/host.ts';
import { waitUntilBooted } from '../../qemu/booted.ts';
import { ROOT, testImage } from '../images.ts';
import { bootedMachine } from '../nodes.ts';
import { stageOnHost } from '../upgrade/host-staging.ts';
import { SLOWLY, shell, slotOf } from '../upgrade/lab.ts';

const WHO =
  'cat /etc/machine-id /etc/hostname /etc/ssh/*.pub /etc/clusteros/*.json /etc/sysctl.d/own.conf; id -nG ann';
const template = (name) => embeddedScript(`node/slots/scripts/${name}.in`).replace('@SECONDS@', '3600');

test('a machine tries a bundle in its other slot, stays itself, and keeps it', async (t) => {
  const folder = mkdtempSync('/var/tmp/cos-slot-');
  t.after(() => rmSync(folder, { recursive: true }));
  const [file, root] = ['disk.raw', 'root'].map((name) => path.join(folder, name));
  mkdirSync(root);
  const agent = [process.execPath, path.join(ROOT, 'agent', 'main.ts')];
  const { slot } = await stageOnHost(agent, (await testImage('debian-13', 'upgrade-qcow2')).image, root);
  await run(['qemu-img', 'convert', '-O', 'raw', (await testImage('debian-13')).image, file]);
  const moreDisks = [{ file, format: 'raw', bus: 'virtio', readonly: false, bootIndex: 0 }];
  const node = await bootedMachine({ name: 'slots', moreDisks });
  t.after(() => node.dispose());
  const step = (input) =>
    node.guest.must(['unshare', '--mount', 'sh', '-s'], { input, timeoutMs: SLOWLY.deadlineMs });

  await shell(
    node,
    'systemctl stop node-agent; useradd --groups sudo ann; echo "# own" | tee /etc/sysctl.d/own.conf /opt/x',
  );
  const before = await shell(node, WHO);
  const { slotBytes, variant, byHand, lostFiles } = parseInspection('', await step(slotScript('inspect.sh')));
  assert.deepEqual([slotBytes, variant, byHand, lostFiles], [3 * 2 ** 30, 'virtual', {}, ['/opt/x']]);

  assert.equal(await step(slotScript('withdraw.sh', [template('select.cfg')])), '/dev/vda4\n');
  const mib = Number(await node.guest.readText('/sys/class/block/vda4/start')) / 2048;
  await run(['dd', `if=${slot}`, `of=${file}`, 'bs=1M', `seek=${mib}`, 'conv=notrunc,sparse']);
  await step(slotScript('settle.sh'));
  // The guest agent would end with the restart, before it has answered.
  await step(`systemctl() { :; }\n${slotScript('arm.sh', [template('trial.service')])}`);
  await node.crash();
  await node.start();
  await waitUntilBooted(node);

  const selected = `${slotScript('disk.sh')}mount_esp; grub-editenv $work/esp/slots.env list; systemctl is-active clusteros-trial || :`;
  assert.equal(await slotOf(node), '4');
  assert.equal(await shell(node, WHO), before);
  assert.equal(await step(selected), 'good=3\ntry=\nactive\n');
  await step(slotScript('commit.sh'));
  assert.equal(await step(selected), 'good=4\ntry=\ninactive\n');
});

// needs: images, cpu 1, memory 2 GiB
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  identityOf,
  mustRollOut,
  shell,
  slotOf,
  startLab,
  untilUpgrade,
  WITHOUT_JOBS,
  withLogs,
} from '../upgrade/lab.ts';
import { projectOf } from '../upgrade/project.ts';

test('rollout upgrade moves a node to its other slot, and it stays itself', async (t) => {
  const project = await projectOf(t);
  const image = await project.build('a', 'qcow2');
  const [started, bundle] = [
    startLab(project, image, [{ name: 'n1', firmware: 'bios' }], WITHOUT_JOBS),
    project.build('b', 'upgrade-qcow2', { files: [{ path: '/etc/motd', text: 'B\n' }] }),
  ];
  await using lab = await started;
  const [node] = lab.machines;
  await withLogs(lab, async () => {
    await shell(node, 'echo "# own" >>/etc/clusteros/node.yaml');
    const before = await identityOf(node);
    await mustRollOut(lab, await bundle);
    await untilUpgrade(node, / is done$/);
    assert.equal(await slotOf(node), '4');
    assert.deepEqual(await identityOf(node), before);
    const shown = [
      'cat /etc/motd; tail -n 1 /etc/clusteros/node.yaml',
      'mount /dev/vda2 /mnt; grub-editenv /mnt/slots.env list',
      'systemctl is-active clusteros-trial || systemctl --failed --no-legend',
    ];
    assert.equal(await shell(node, shown.join('\n')), 'B\n# own\ngood=4\ntry=\ninactive');
  });
});

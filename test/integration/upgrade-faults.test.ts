// needs: images, cpu 2, memory 6 GiB, heavy
/** Images that do not work: the node returns to its old one alone. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { depth } from '../depth.ts';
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

const skip = depth('images that panic, hang or lack a network roll back, by each firmware', 30);

const beforeState = (command) => ({
  path: '/etc/systemd/system/clusteros-state.service.d/bad.conf',
  text: `[Service]\nExecStartPre=/bin/sh -c '${command}'\n`,
});
const CASES = [
  {
    ...{ fault: 'has no network', firmware: 'bios', trial: '3m', why: /lacked an address from DHCP/ },
    file: {
      path: '/etc/systemd/network/00-bad.network',
      text: '[Match]\nType=ether\n[Link]\nUnmanaged=yes\n',
    },
  },
  {
    ...{
      fault: 'panics',
      firmware: 'secureboot',
      trial: '1h',
      why: /never started its agent/,
      shows: /Kernel panic/,
    },
    file: beforeState('echo c >/proc/sysrq-trigger'),
  },
  {
    ...{
      fault: 'hangs',
      firmware: 'uefi',
      trial: '1m',
      why: /never started its agent/,
      shows: /this boot hangs/,
    },
    file: beforeState('echo this boot hangs >/dev/console; sleep infinity'),
  },
];

test('a bad image', { skip, concurrency: 3 }, async (t) => {
  const project = await projectOf(t);
  const image = await project.build('a', 'qcow2');
  const one = async ({ firmware, trial, why, shows, file }) => {
    const bundle = await project.build(`bad-${firmware}`, 'upgrade-qcow2', { files: [file] });
    await using lab = await startLab(project, image, [{ name: firmware, firmware }], WITHOUT_JOBS);
    const [node] = lab.machines;
    await withLogs(lab, async () => {
      const before = await identityOf(node);
      await mustRollOut(lab, bundle, '--trial', trial);
      assert.match(await untilUpgrade(node, /stopped by \w+: it returned to its old image/), why);
      if (shows) assert.match(node.console.since(0), shows);
      assert.equal(await slotOf(node), '3');
      assert.deepEqual(await identityOf(node), before);
      t.diagnostic(await shell(node, 'node-agent upgrade status'));
    });
  };
  await Promise.all(
    CASES.map((it) => t.test(`that ${it.fault} is left again, by ${it.firmware}`, () => one(it))),
  );
});

// needs: images, cpu 1.5, memory 2.5 GiB
/** Packer starts from a stand-in for Ubuntu's cloud image of 26.04: a separate /boot, dracut, uutils and sudo-rs. */
import assert from 'node:assert/strict';
import { tmpdir } from 'node:os';
import { test } from 'node:test';
import { openCache } from '../../build/cache.ts';
import { readHostFacts } from '../../build/definition/host-facts.ts';
import { loadDefinition } from '../../build/definition/load.ts';
import { contentOf, makePlan } from '../../build/definition/make-plan.ts';
import type { Plan } from '../../build/definition/plan.ts';
import { rootFileSystem } from '../../build/engines.ts';
import { files } from '../../build/host.ts';
import { buildImage } from '../../build/pipeline.ts';
import { silentProgress } from '../../build/progress.ts';
import { openRoot } from './compare.ts';

test('Packer exports a separate /boot too, and puts initramfs-tools in the place of dracut', async (t) => {
  const output = await files.makeWorkFolder(tmpdir(), 'cospacker');
  t.after(() => files.remove(output));
  const definition = await loadDefinition('examples/minimal.yaml');
  const host = { ...(await readHostFacts()), testProfile: 'like-26.04' };
  const whole = makePlan(definition, host, { target: 'qcow2', base: 'debian-13' });
  // The other layers would only add minutes: engines.test.ts has them.
  const layers = whole.layers.filter(({ name }) => name === 'base' || name === 'network');
  const plan = { ...whole, layers, ...contentOf(definition, whole.base, layers) };
  const options = { cache: await openCache(), signal: t.signal };
  const makeImage = (base: Plan) => buildImage(base, { ...options, output, progress: silentProgress });
  const steps: string[] = [];
  const { tar } = await rootFileSystem(plan, { ...options, engine: 'packer', makeImage }, (step) =>
    steps.push(step),
  );
  t.diagnostic(steps.join('\n'));

  const { tree, packages, close } = await openRoot(tar);
  t.after(close);
  for (const link of ['vmlinuz', 'initrd.img'])
    assert.ok((tree.get(`boot/${tree.get(`boot/${link}`)?.target}`)?.size ?? 0) > 2 ** 20, link);
  assert.ok(tree.has('boot/grub/i386-pc/core.img'));
  const left = [
    'boot/lost+found',
    'etc/kernel/postinst.d/dracut',
    'etc/systemd/system/separate-boot.service',
  ];
  assert.deepEqual(
    left.filter((name) => tree.has(name)),
    [],
  );
  const makers = packages.map(({ name }) => name).filter((name) => /^(dracut|initramfs-tools)$/.test(name));
  assert.deepEqual(makers, ['initramfs-tools']);
});

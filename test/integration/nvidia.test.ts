// needs: images, cpu 2, memory 6 GiB
/** The layer nvidia without a card: the real modules and kernel, and a stand-in for the card's entry in sysfs. */
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import * as path from 'node:path';
import { before, describe, test } from 'node:test';
import { run } from '../../build/host.ts';
import { eventuallyHolds } from '../cluster/waits.ts';
import { depth } from '../depth.ts';
import { cacheEnvironment, cli, lastEvent, TEST_IMAGES } from '../images.ts';
import { agentStatus, bootedMachine } from '../nodes.ts';

const PLUG_IN = `set -eu
mkdir -p /run/pci/0000:3b:00.0
echo pci:v000010DEd00001EB8sv000010DEsd000012A2bc03sc02i00 >/run/pci/0000:3b:00.0/modalias
printf 'PCI_CLASS=30200\\nPCI_ID=10DE:1EB8\\n' >/run/pci/0000:3b:00.0/uevent
mount --bind /run/pci /sys/bus/pci/devices
systemctl restart clusteros-nvidia node-agent`;
const LEFTOVERS = `find / -xdev \\( -name 'mok.*' -o -path '*bin/dkms' -o -path '*bin/*gcc*' -o -path '/usr/src/*' \\) -print
modinfo --field signer /usr/lib/modules/*/updates/dkms/*`;

describe('an image with the layer nvidia', {
  skip: depth("NVIDIA's driver, compiled and started", 20),
}, () => {
  let image: string;
  before(async () => {
    const cwd = path.join(TEST_IMAGES, 'nvidia');
    mkdirSync(cwd, { recursive: true });
    writeFileSync(path.join(cwd, 'cluster.yaml'), 'base: debian-13\nlayers: {nvidia: true}\n');
    const { stdout } = await run(cli('image', '--json'), {
      cwd,
      env: cacheEnvironment(),
      timeoutMs: 3_600_000,
    });
    image = path.resolve(cwd, lastEvent(stdout).image);
  });

  for (const [firmware, code, said] of [
    ['secureboot', 'gpu.module-refused', /Key was rejected by service/],
    ['bios', 'gpu.driver-failed', /No such device/],
  ] as const) {
    test(`started by ${firmware} it has no failed unit and no key, and status says ${code}`, async (t) => {
      const machine = await bootedMachine({ name: `nvidia-${firmware}`, image, firmware });
      t.after(() => machine.dispose());
      const must = (script: string) => machine.guest.must(['sh', '-c', script], { timeoutMs: 300_000 });
      assert.equal((await must(LEFTOVERS)).trim(), '');
      await must(PLUG_IN);
      const isNamed = async () => {
        const [card] = (await agentStatus(machine)).idleGpus ?? [];
        assert.deepEqual([card?.address, card?.code], ['0000:3b:00.0', code]);
        assert.match(card?.summary ?? '', said);
      };
      await eventuallyHolds('status names the card', isNamed, { deadlineMs: 300_000, everyMs: 2_000 });
      t.diagnostic(await must('node-agent status | grep -A3 ^gpu'));
    });
  }
});

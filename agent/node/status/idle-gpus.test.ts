import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import * as path from 'node:path';
import { type TestContext, test } from 'node:test';
import { findIdleGpus } from './idle-gpus.ts';

const GEFORCE = 'PCI_CLASS=30000\nPCI_ID=10DE:2204\n';
const TESLA = 'PCI_CLASS=30200\nPCI_ID=10DE:1EB8\n';

/** A machine with these devices, as sysfs shows them, and these other files. */
function idleAmong(t: TestContext, uevents: string[], others: { report?: string; container?: string } = {}) {
  const folder = mkdtempSync(path.join(tmpdir(), 'idle-gpus.'));
  t.after(() => rmSync(folder, { recursive: true }));
  const at = (name: string) => path.join(folder, name);
  for (const [index, text] of uevents.entries()) {
    mkdirSync(at(`devices/0000:0${index}:00.0`), { recursive: true });
    writeFileSync(at(`devices/0000:0${index}:00.0/uevent`), text);
  }
  for (const [name, text] of Object.entries(others)) writeFileSync(at(name), text);
  return findIdleGpus({ devices: at('devices'), report: at('report'), container: at('container') });
}

test('a card without a driver is named, and no other device is', async (t) => {
  const found = await idleAmong(t, [
    'PCI_CLASS=30000\nPCI_ID=1A03:2000\n',
    'PCI_CLASS=40300\nPCI_ID=10DE:1AEF\n',
    `DRIVER=nvidia\n${TESLA}`,
    `DRIVER=vfio-pci\n${TESLA}`,
    `DRIVER=nouveau\n${GEFORCE}`,
    TESLA,
    'PCI_CLASS=120000\nPCI_ID=1002:74A1\n',
  ]);
  assert.deepEqual(
    found.map(({ address, id, code, summary }) => `${address} ${id} ${code}: ${summary}`),
    [
      '0000:04:00.0 10de:2204 gpu.no-driver: this NVIDIA card has no driver but nouveau, which cannot compute',
      '0000:05:00.0 10de:1eb8 gpu.no-driver: this NVIDIA card has no driver',
      '0000:06:00.0 1002:74a1 gpu.no-driver: this AMD card has no driver',
    ],
  );
});

test('a module that Secure Boot refused has another code than a driver that failed', async (t) => {
  const codeFor = async (uevent: string, report: string) =>
    (await idleAmong(t, [uevent], { report }))[0]?.code;
  const failed = "modprobe: ERROR: could not insert 'nvidia_current': ";
  assert.equal(await codeFor(TESLA, `${failed}Key was rejected by service\n`), 'gpu.module-refused');
  assert.equal(await codeFor(TESLA, `${failed}No such device\n`), 'gpu.driver-failed');
  assert.equal(await codeFor(TESLA, ''), 'gpu.driver-failed');
  assert.equal(await codeFor(`DRIVER=nvidia\n${TESLA}`, 'No devices were found\n'), 'gpu.driver-failed');
  assert.equal(await codeFor(`DRIVER=nvidia\n${TESLA}`, ''), undefined);
});

test("a container says nothing of its host's cards", async (t) => {
  assert.deepEqual(await idleAmong(t, [TESLA], { container: 'docker\n' }), []);
});

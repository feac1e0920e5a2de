import assert from 'node:assert/strict';
import { tmpdir } from 'node:os';
import * as path from 'node:path';
import { type TestContext, test } from 'node:test';
import type { SeedInput } from '../../firstboot/seed.ts';
import { FIRMWARE_VARS, makeOverlay } from '../../qemu/prepare.ts';
import { OperatorError } from '../errors.ts';
import { files, which } from '../host.ts';
import { withWayOn } from './boot-hints.ts';
import { readKept, resume } from './boot-kept.ts';

const skip = (await which('qemu-img')) === undefined && 'qemu-img is not installed';
const keyOf = (byte: number) => Buffer.alloc(32, byte).toString('base64');
const SEED: SeedInput = {
  clusterName: 'lab',
  user: 'ops',
  authorizedKeys: [],
  timezone: 'UTC',
  network: 'dhcp',
  clusterKey: keyOf(1),
  join: [],
};

/** Two machines that were booted once, with UEFI. */
async function kept(t: TestContext) {
  const folder = await files.makeWorkFolder(tmpdir(), 'boot-kept');
  t.after(() => files.remove(folder));
  const image = path.join(folder, 'image.raw');
  await files.writeAtomic(image, Buffer.alloc(4096, 1));
  const wish = { image, nodes: 2, firmware: 'uefi', seed: SEED, follows: false } as const;
  const again = async (more: Partial<Parameters<typeof resume>[2]> = {}) =>
    resume(folder, await readKept(folder), { ...wish, ...more });
  assert.deepEqual((await again()).notes, []);
  for (const name of ['n1', 'n2']) {
    await files.writeAtomic(path.join(folder, name, FIRMWARE_VARS), 'uefi');
    await makeOverlay(image, path.join(folder, name, 'disk.qcow2'));
  }
  return { folder, image, again };
}

test('kept machines name what they keep, and their first user logs in', { skip }, async (t) => {
  const { again } = await kept(t);
  assert.deepEqual((await again()).notes, []);
  const seed = { ...SEED, user: 'other', clusterKey: keyOf(2) };
  const { user, notes } = await again({ image: '/new.qcow2', nodes: 1, seed });
  assert.equal(user, 'ops');
  assert.match(
    notes.join('\n'),
    /image\.raw, not \/new\.qcow2\n.*cluster key.*\n.*user \(ops\).*\n.*--keep \S+-2\n.*--nodes 2$/,
  );
  assert.equal((await again({ seed, follows: true })).user, 'other');
});

test('an image that was built again with other bytes is refused, with the same ones not', {
  skip,
}, async (t) => {
  const { image, again } = await kept(t);
  await files.writeAtomic(image, Buffer.alloc(4096, 1));
  assert.deepEqual((await again()).notes, []);
  await files.writeAtomic(image, Buffer.alloc(4096, 2));
  await assert.rejects(again(), { code: 'boot.image-changed', message: /was replaced/ });
  await files.remove(image);
  await assert.rejects(again(), { code: 'boot.image-changed', message: /is missing/ });
});

test('Secure Boot does not start with the variables of plain UEFI', { skip }, async (t) => {
  const { folder, again } = await kept(t);
  const vars = path.join(folder, 'n2', FIRMWARE_VARS);
  await again({ firmware: 'bios' });
  assert.equal(await files.exists(vars), true);
  assert.match((await again({ firmware: 'secureboot' })).notes.join(), /were reset/);
  assert.equal(await files.exists(vars), false);
});

test('a failed boot advises more memory if the console says so, and else the console', () => {
  const fixFor = (evidence: string) => {
    const error = new OperatorError({ code: 'wait.hopeless', exit: 'boot', message: 'gave up', evidence });
    return (
      (withWayOn(error, 1024, ['--json', 'boot', '--keep', 'a b', '--run', 'true']) as OperatorError).fix ??
      ''
    );
  };
  assert.match(fixFor('Out of memory: Killed process 1'), /--run true --memory 2048$/);
  assert.match(fixFor('emergency mode'), /build boot --keep 'a b' --console$/);
});

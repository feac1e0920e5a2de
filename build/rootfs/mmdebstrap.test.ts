import assert from 'node:assert/strict';
import { existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import * as path from 'node:path';
import { test } from 'node:test';
import { matchesGolden } from '../../qemu/golden.ts';
import { ownerLives } from '../cache/owner.ts';
import { OperatorError } from '../errors.ts';
import { parseDpkgStatus } from './dpkg-status.ts';
import { hookEnvironment, mmdebstrapArgv, type Places } from './mmdebstrap.ts';
import { planOf } from './testing/archive.ts';
import { inMemoryOrOnDisk, memoryAvailable, tmpfsBytesFor, withWorkFolder } from './work-folder.ts';

const PLAN = planOf('http://mirror.example/debian');
const PLACES: Places = {
  work: '/c/work/root',
  tmpfsBytes: 3 * 2 ** 30,
  tar: '/c/work/half/packages.tar',
  recipe: import.meta.dirname,
};
const HERE = import.meta.dirname;

for (const [name, plan, places, asRoot, below] of [
  ['root-tmpfs', PLAN, PLACES, true],
  ['root-disk', PLAN, { ...PLACES, tmpfsBytes: undefined }, true],
  ['user', PLAN, { ...PLACES, tmpfsBytes: undefined }, false],
  ['snapshot', { ...PLAN, apt: { ...PLAN.apt, snapshot: '20260101T000000Z' } }, PLACES, true],
  ['second-stage', PLAN, PLACES, true, '/c/packages/first/packages.tar'],
] as const) {
  test(`the command for ${name} matches the golden`, async () => {
    const text = mmdebstrapArgv({ plan, epoch: 5, packages: plan.packages, below }, places, asRoot)
      .join('\n')
      .replaceAll(HERE, '<rootfs>');
    await matchesGolden(new URL(`goldens/${name}.golden`, import.meta.url), `${text}\n`);
  });
}

test('the hooks get the time, the base and the folders', () => {
  const env: Record<string, string> = hookEnvironment(
    { plan: PLAN, epoch: 5, packages: PLAN.packages, below: undefined },
    { work: '/w', recipe: '/r', debs: '/d' },
  );
  assert.deepEqual(
    ['SOURCE_DATE_EPOCH', 'TMPDIR', 'CLUSTEROS_BASE', 'CLUSTEROS_DEBS', 'CLUSTEROS_INITRAMFS'].map(
      (name) => env[name],
    ),
    ['5', '/w', 'debian-13', '/d', PLAN.initramfs],
  );
});

const paragraph = (name: string, state: string, more = '') =>
  `Package: ${name}\nStatus: ${state}\nArchitecture: amd64\n${more}Version: 1.0-1\nDescription: a thing\n with Package: lines\n`;

test("dpkg's status gives the installed packages and their sources", () => {
  const text = [
    paragraph('zlib1g', 'install ok installed', 'Source: zlib (1:1.3)\n'),
    paragraph('adduser', 'hold ok installed'),
    paragraph('gone', 'deinstall ok config-files'),
    paragraph('purged', 'purge ok not-installed'),
  ].join('\n');
  assert.deepEqual(parseDpkgStatus(text), [
    { name: 'adduser', version: '1.0-1', architecture: 'amd64', source: 'adduser' },
    { name: 'zlib1g', version: '1.0-1', architecture: 'amd64', source: 'zlib (1:1.3)' },
  ]);
  assert.deepEqual(parseDpkgStatus(''), []);
});

test('a partly installed package is refused by name', () => {
  for (const state of [
    'install ok half-configured',
    'install ok half-installed',
    'install ok unpacked',
    'install ok triggers-pending',
    'install ok triggers-awaited',
    'install reinstreq installed',
    'deinstall reinstreq config-files',
  ]) {
    const text = `${paragraph('good', 'install ok installed')}\n${paragraph('bad', state)}`;
    assert.throws(() => parseDpkgStatus(text), new RegExp(`bad is left in the state "${state}"`));
  }
  assert.throws(() => parseDpkgStatus('Package: x\nVersion: 1\n'), /x is left in the state "undefined"/);
});

test('free memory comes from the kernel, or counts as none if unknown', () => {
  assert.equal(memoryAvailable('MemTotal:  99 kB\nMemAvailable:   24576 kB\nBuffers: 1 kB\n'), 24_576 * 1024);
  assert.equal(memoryAvailable('MemTotal:  99 kB\n'), 0);
  assert.equal(memoryAvailable(''), 0);
});

test('a tree is made in at most half of the free memory, and on the disk if that is little', () => {
  const GIB = 2 ** 30;
  assert.deepEqual(
    [5, 6, 9, 64].map((free) => tmpfsBytesFor(free * GIB)),
    [undefined, 3 * GIB, 4.5 * GIB, 6 * GIB],
  );
});

test('a tree that outgrows the memory is made again on the disk; other failures are final', async () => {
  const tries = async (code: string, evidence: string) => {
    const sizes: (number | undefined)[] = [];
    const making = inMemoryOrOnDisk({ work: '/w', tmpfsBytes: 7, recipe: '/r' }, async ({ tmpfsBytes }) => {
      sizes.push(tmpfsBytes);
      throw new OperatorError({ code, message: 'failed', evidence, fix: 'retry' });
    });
    await assert.rejects(making, { code });
    return sizes;
  };
  assert.deepEqual(await tries('disk.full', ''), [7, undefined]);
  assert.deepEqual(await tries('command.failed', "E: You don't have enough free space in /w"), [
    7,
    undefined,
  ]);
  assert.deepEqual(await tries('command.failed', 'E: Broken packages'), [7]);
});

test('a work folder is named after its owner and removed afterwards', async (t) => {
  const folder = mkdtempSync(path.join(tmpdir(), 'work-test.'));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  mkdirSync(path.join(folder, 'half'));
  const work = await withWorkFolder(path.join(folder, 'half'), async (place) => {
    assert.equal(await ownerLives(path.basename(place.work)), true);
    assert.ok(existsSync(place.work));
    return place.work;
  });
  assert.equal(existsSync(work), false);
});

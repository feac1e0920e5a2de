/** From the builder's tree to a node's slot, which is a file here. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { hash, randomBytes } from 'node:crypto';
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { open } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import * as path from 'node:path';
import { after, test } from 'node:test';
import { zstdCompressSync } from 'node:zlib';
import { openExclusive } from '../../../agent/base/host/raw-file.ts';
import { indexOf } from '../../../agent/node/slots/bundle.ts';
import { findBundle } from '../../../agent/node/slots/bundle-folder.ts';
import { readHeader } from '../../../agent/node/slots/index-file.ts';
import { putIndex, stillMissing, storeOf, verifyStore } from '../../../agent/node/slots/store.ts';
import {
  addStoredChunks,
  gatherChunks,
  provideChunks,
  verifySlot,
} from '../../../agent/node/slots/write-slot.ts';
import { takeChunks } from '../../../agent/workloads/upgrade/cli/receive.ts';
import { openBundle, parcelsOf } from '../../rollout/upgrade/bundle.ts';
import { buildExt4 } from '../ext4/build.ts';
import { readTarIndex } from '../tree/tar-index.ts';
import { writeBundle } from './bundle.ts';

const MIB = 2 ** 20;
const work = mkdtempSync(path.join(tmpdir(), 'cos-bundle-'));
after(() => rmSync(work, { recursive: true, force: true }));

function folderOf(contents) {
  const folder = mkdtempSync(path.join(work, 'f'));
  for (const [name, bytes] of Object.entries(contents)) writeFileSync(path.join(folder, name), bytes);
  return folder;
}

const OLD = {
  program: randomBytes(9 * MIB),
  'same ü\n': randomBytes(MIB),
  zeros: Buffer.alloc(MIB),
  empty: '',
  note: 'old',
};
const program = Buffer.concat([OLD.program.subarray(0, MIB), Buffer.from('more'), OLD.program.subarray(MIB)]);
const [oldRoot, newRoot] = [folderOf(OLD), folderOf({ ...OLD, program, note: 'new' })];
const bundle = await bundleOf(newRoot);

async function bundleOf(root) {
  execFileSync('tar', ['-C', root, '--sort=name', '-cf', `${root}.tar`, '.']);
  await using tar = await open(`${root}.tar`);
  const tree = await readTarIndex(tar);
  const image = buildExt4(tree, { size: 64 * MIB, uuid: Buffer.alloc(16, 1), label: 'root', epoch: 1e9 });
  const about = {
    version: 1,
    id: 'debian-13-amd64-0a',
    build: 'b',
    epoch: 1e9,
    variant: 'metal',
    packages: {},
  };
  const file = path.join(folderOf({}), 'b.bundle');
  await writeBundle(file, { about, tree, image, signal: new AbortController().signal });
  execFileSync('sh', ['-c', 'sha256sum b.* >SHA256SUMS'], { cwd: path.dirname(file) });
  return file;
}

async function nodeWith(place = bundle) {
  const { file, signed } = await findBundle(place);
  const state = folderOf({});
  const paths = { state, config: path.join(state, 'etc', 'node.yaml') };
  const index = readFileSync(indexOf(file));
  const store = storeOf(paths, hash('sha256', index));
  await putIndex(store, signed, [index]);
  const { map } = (await verifyStore(paths, store)).header;
  const slot = path.join(state, 'slot');
  writeFileSync(slot, Buffer.alloc(map.size, 0xa5));
  const stage = async (root, through = (device) => device) => {
    using opened = openExclusive(slot);
    const device = through({ ...opened, sync() {} });
    await gatherChunks(store, root, { device, map });
    await takeChunks(store, file);
    await addStoredChunks(store, device);
    verifySlot({ device, map });
  };
  const read = (name) =>
    execFileSync('/usr/sbin/debugfs', ['-R', `cat ${name}`, slot], { maxBuffer: 16 * MIB, stdio: 'pipe' });
  return { paths, store, slot, stage, read };
}

const missingOf = async (store) => new Set(await Array.fromAsync(stillMissing(store)));

test('a used slot becomes a sound file system, and only the changes travel', async () => {
  const { store, slot, stage, read } = await nodeWith();
  await gatherChunks(store, oldRoot);
  const sent = Buffer.concat(await Array.fromAsync(parcelsOf(bundle, await missingOf(store))));
  assert.ok(sent.length < statSync(bundle).size / 10, `${sent.length} bytes`);
  await stage(oldRoot);
  execFileSync('/usr/sbin/e2fsck', ['-fn', slot], { stdio: 'pipe' });
  assert.ok(read('program').equals(program));
  assert.ok(read('zeros').equals(OLD.zeros));
  assert.equal(read('note').toString(), 'new');
});

test('the same tree gives a byte-identical bundle', async () => {
  const sums = (file) => readFileSync(path.join(path.dirname(file), 'SHA256SUMS'), 'utf8');
  assert.equal(sums(await bundleOf(newRoot)), sums(bundle));
});

test('a link, a pipe or a folder in the place of a file counts as missing', async () => {
  const root = folderOf({});
  symlinkSync(path.join(newRoot, 'program'), path.join(root, 'program'));
  execFileSync('mkfifo', [path.join(root, 'note')]);
  mkdirSync(path.join(root, 'zeros'));
  const { store } = await nodeWith();
  await gatherChunks(store, folderOf({}));
  const all = await missingOf(store);
  await gatherChunks(store, root);
  assert.deepEqual(await missingOf(store), all);
});

test('staging that is cut at each write in turn ends with a verified slot', async () => {
  const { stage, read } = await nodeWith();
  let cuts = 0;
  const failing = (device, writes = 0) => ({
    ...device,
    write(bytes, position) {
      if (writes++ < cuts) return device.write(bytes, position);
      device.write(Buffer.alloc(bytes.length, 0xee), position);
      throw new Error('power cut');
    },
  });
  const isDone = () =>
    stage(newRoot, failing).then(
      () => true,
      (error) => assert.equal(error.message, 'power cut'),
    );
  while (!(await isDone())) cuts += 1;
  assert.ok(cuts > 20);
  assert.ok(read('program').equals(program));
});

test('a disk that loses a write fails the comparison with the block map', async () => {
  const { stage } = await nodeWith();
  const lossy = (device) => ({ ...device, write: (bytes, at) => at === 5 * MIB || device.write(bytes, at) });
  await assert.rejects(stage(oldRoot, lossy), { code: 'upgrade.mismatch' });
});

test('only a stored chunk that a power cut has emptied is fetched again', async () => {
  const { store, stage } = await nodeWith();
  await stage(oldRoot);
  const [name] = readdirSync(store.chunks);
  writeFileSync(path.join(store.chunks, name), '');
  await gatherChunks(store, oldRoot);
  assert.deepEqual(await missingOf(store), new Set([name]));
});

test('a node supplies from its own files what a peer with another image lacks', async () => {
  const [supplier, peer] = [await nodeWith(), await nodeWith()];
  await supplier.stage(oldRoot);
  await gatherChunks(peer.store, folderOf({}));
  const wanted = await missingOf(peer.store);
  await provideChunks(supplier.store, oldRoot, wanted);
  assert.deepEqual(new Set(readdirSync(supplier.store.chunks)), wanted);
});

test('a truncated or changed bundle is refused by the builder and by the node', async () => {
  const whole = readFileSync(bundle);
  const { store } = await nodeWith();
  await gatherChunks(store, folderOf({}));
  const beside = {
    'b.index': readFileSync(indexOf(bundle)),
    SHA256SUMS: (await findBundle(bundle)).signed.sums,
  };
  for (const bytes of [Buffer.from(whole).fill(7, 50, 60), whole.subarray(0, -9), '<html>'.repeat(99)]) {
    const folder = folderOf({ ...beside, 'b.bundle': bytes, '._b.bundle': '' });
    await assert.rejects(openBundle(folder, undefined), { code: 'release.damaged', exit: 'untrusted' });
    await assert.rejects(takeChunks(store, path.join(folder, 'b.bundle')), { code: 'upgrade.damaged' });
  }
  for (const place of [folderOf({ 'b.bundle': whole }), indexOf(bundle), path.join(work, 'none', 'x')])
    await assert.rejects(openBundle(place, undefined), { code: 'upgrade.no-bundle' });
});

test('an index that is changed, unreadable or of a later format is refused', async () => {
  const { paths, store } = await nodeWith();
  const cases = {
    '{"version":2}\n': 'upgrade.format',
    'null\n': 'upgrade.damaged',
    '{\n': 'upgrade.damaged',
    '': 'upgrade.damaged',
  };
  for (const [text, code] of Object.entries(cases)) {
    writeFileSync(store.index, zstdCompressSync(text));
    await assert.rejects(readHeader(store.index), { code });
  }
  writeFileSync(store.index, 'no zstd');
  await assert.rejects(readHeader(store.index), { code: 'upgrade.damaged' });
  await assert.rejects(verifyStore(paths, store), /was changed/);
});

test('a stored bundle of format 1 opens whole', async () => {
  const { stage, read } = await nodeWith(path.join(import.meta.dirname, 'testdata', 'format-1'));
  await stage(folderOf({ kept: 'from the running root\n' }));
  assert.equal(`${read('kept')}${read('sent')}`, 'from the running root\nfrom the bundle\n');
});

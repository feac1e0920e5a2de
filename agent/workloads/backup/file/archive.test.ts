import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { PARTS } from '../manifest.ts';
import { IDENTITY, scratch, unpack } from '../testing/stored.ts';
import { writeBackup } from './archive.ts';
import { encrypterFor } from './keys.ts';

const lock = await encrypterFor({}, readFileSync(IDENTITY, 'utf8').match(/age1\w+/) ?? []);
const { signal } = new AbortController();

test('a passphrase opens its backup as any editor saves it, and another one does not', async (t) => {
  const { folder, manifest } = await unpack(t);
  const [file, passphraseFile] = [`${folder}/new.age`, `${folder}/pass`];
  writeFileSync(passphraseFile, 'ein Schlüssel');
  const weak = await encrypterFor({ passphraseFile }, []);
  weak.setScryptWorkFactor(2);
  await writeBackup(file, folder, manifest, weak, signal);
  writeFileSync(passphraseFile, '\ufeffein Schlüssel\r\n', 'utf16le');
  assert.deepEqual((await unpack(t, file, { passphraseFile })).manifest, manifest);
  writeFileSync(passphraseFile, 'another');
  await assert.rejects(unpack(t, file, { passphraseFile }), { code: 'backup.wrong-key' });
});

test('a backup that is cut or changed anywhere is reported as damaged', async (t) => {
  const { folder, manifest } = await unpack(t);
  const file = `${folder}/new.age`;
  writeFileSync(`${folder}/${PARTS.settings}`, randomBytes(300_000));
  await writeBackup(file, folder, manifest, lock, signal);
  const whole = readFileSync(file);
  const chunkEnd = whole.indexOf('\n--- ') + 49 + 16 + 65_552;
  for (const at of [150, 175, 1_000, chunkEnd, 200_000, whole.length - 1]) {
    for (const bytes of [whole.subarray(0, at), whole.with(at, whole.readUInt8(at) ^ 1)]) {
      writeFileSync(file, bytes);
      await assert.rejects(unpack(t, file), { code: 'backup.damaged' });
    }
  }
});

test('a damaged database or queue inside an intact file is found', async (t) => {
  for (const part of [PARTS.etcd, PARTS.state('slurm-controller')]) {
    const { folder, manifest } = await unpack(t);
    truncateSync(`${folder}/${part}`, 100);
    await writeBackup(`${folder}/new.age`, folder, manifest, lock, signal);
    await assert.rejects(unpack(t, `${folder}/new.age`), { code: 'backup.damaged' });
  }
});

test('foreign files and a newer format are refused as such', async (t) => {
  const { folder, manifest } = await unpack(t);
  const file = `${folder}/new.age`;
  for (const bytes of [
    '',
    'a letter',
    await lock.encrypt('a letter'),
    await lock.encrypt(gzipSync('x'.repeat(2_000))),
  ]) {
    writeFileSync(file, bytes);
    await assert.rejects(unpack(t, file), { code: 'backup.foreign' });
  }
  await writeBackup(file, folder, { ...manifest, version: 2 as 1 }, lock, signal);
  await assert.rejects(unpack(t, file), { code: 'backup.newer' });
});

test('a write that is interrupted or fails leaves no file', async (t) => {
  const { folder, manifest } = await unpack(t);
  const to = scratch(t);
  const write = (name: string, stop = signal): Promise<number> =>
    writeBackup(`${to}/${name}`, folder, manifest, lock, stop);
  await assert.rejects(write('x', AbortSignal.abort()), { name: 'AbortError' });
  await assert.rejects(write('missing/x'), { code: 'file.unwritable' });
  rmSync(`${folder}/${PARTS.etcd}`);
  await assert.rejects(write('x'), { code: 'file.unreadable' });
  assert.deepEqual(readdirSync(to), []);
});

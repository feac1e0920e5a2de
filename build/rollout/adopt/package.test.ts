import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import * as path from 'node:path';
import { test } from 'node:test';
import { BASE_NAMES } from '../../../image-layers/layer.ts';
import { loadDefinition } from '../../definition/load.ts';
import { run } from '../../host.ts';
import { writeDebianPackage } from './debian-package.ts';
import { hostSoftware, pathsOf } from './host-software.ts';
import { controlFiles } from './package-scripts.ts';

const definition = await loadDefinition();
const all = {
  slurm: true,
  accounting: true,
  mpi: true,
  k3s: true,
  home: true,
  jupyterhub: true,
  job_logins: true,
  nvidia: true,
};

for (const base of BASE_NAMES)
  test(`an adopted ${base} keeps its boot, its network, its logins and its other ports`, () => {
    const software = hostSoftware({ ...definition, layers: all }, base);
    const paths = pathsOf(software);
    for (const own of [/network\//, /cloud/, /repart/, /resolv/, /sudoers/, /^\/etc\/(hosts|machine-id)$/])
      assert.deepEqual(
        paths.filter((name) => own.test(name)),
        [],
      );
    assert.deepEqual(
      software.packages.filter((name) =>
        /^(grub|linux-|cloud|systemd-(resolved|timesyncd|repart))/.test(name),
      ),
      [],
    );
    const sshd = software.files.filter(({ path: name }) => name.includes('sshd_config.d'));
    assert.doesNotMatch(sshd.map(({ text }) => text).join(''), /PermitRootLogin|AuthorizedKeysFile|HostKey/);
    assert.match(
      software.files.find(({ path: name }) => name.endsWith('node.yaml'))?.text ?? '',
      /lan: as-is/,
    );
    assert.deepEqual(software.enabled, ['node-agent.service']);
  });

test('dpkg reads the package, whose scripts are valid and whose bytes are the same again', async (t) => {
  const folder = mkdtempSync(path.join(tmpdir(), 'package-test.'));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  const at = (name: string) => path.join(folder, name);
  const software = hostSoftware({ ...definition, layers: all }, 'debian-13');
  const control = controlFiles(software, '1.2.3+0123456789ab');
  writeFileSync(at('program'), Buffer.alloc(3_000_001, 'program'));
  const programs = [{ path: '/usr/local/bin/node-agent', mode: 0o755, file: at('program') }];
  const write = (name: string) =>
    writeDebianPackage(at(name), { ...software, control, programs }, new AbortController().signal);
  await write('one.deb');
  await write('two.deb');
  assert.ok(readFileSync(at('one.deb')).equals(readFileSync(at('two.deb'))));
  const { stdout } = await run(['dpkg-deb', '--field', at('one.deb'), 'Package', 'Version']);
  assert.equal(stdout, 'Package: clusteros-node\nVersion: 1.2.3+0123456789ab\n');
  await run(['dpkg-deb', '--raw-extract', at('one.deb'), at('tree')]);
  assert.ok(readFileSync(at('tree/usr/local/bin/node-agent')).equals(readFileSync(at('program'))));
  for (const name of ['preinst', 'postinst', 'prerm', 'postrm'])
    await run(['sh', '-n', at(`tree/DEBIAN/${name}`)]);
  // dpkg would take a folder away with the last file that it knows there.
  const { stdout: listed } = await run(['dpkg-deb', '--contents', at('one.deb')]);
  assert.doesNotMatch(listed, / usr\/local\/(bin\/)?$/m);
});

test('dpkg installs files whose names are long, not ASCII, or special to a shell', async (t) => {
  const folder = mkdtempSync(path.join(tmpdir(), 'package-test.'));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  const at = (name: string) => path.join(folder, name);
  const names = [
    'B\u00fcro 1 to 2.link',
    'a\\x2db.mount',
    "it's $(not) *",
    'n'.repeat(200),
    'n'.repeat(96),
  ].sort();
  const files = names.map((name) => ({ path: `/etc/${name}`, mode: 0o644, text: name }));
  const control = {
    control: 'Package: names\nVersion: 1\nArchitecture: all\nMaintainer: x\nDescription: x\n',
  };
  const links = [{ path: '/link', target: `etc/${'n'.repeat(200)}` }];
  await writeDebianPackage(at('names.deb'), { control, files, links, programs: [] }, t.signal);
  mkdirSync(at('root/var/lib/dpkg'), { recursive: true });
  const alone = [`--root=${at('root')}`, `--log=${at('log')}`, '--force-not-root', '--force-bad-path'];
  await run(['dpkg', ...alone, '--install', at('names.deb')]);
  assert.deepEqual(readdirSync(at('root/etc')).sort(), names);
  for (const name of names) assert.equal(readFileSync(at(`root/etc/${name}`), 'utf8'), name);
  assert.equal(readFileSync(at('root/link'), 'utf8'), 'n'.repeat(200));
});

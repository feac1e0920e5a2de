import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import * as path from 'node:path';
import { test } from 'node:test';
import { loadDefinition } from '../../definition/load.ts';
import { tryRun } from '../../host.ts';
import { changesIn, examining } from './examine.ts';
import { hostSoftware } from './host-software.ts';

const software = hostSoftware(await loadDefinition(), 'debian-13');
const changes = (said: Readonly<Record<string, string>>, isAdopted = false) => {
  const stdout = Object.entries(said).map(([name, text]) => `\x1e${name}\n${text}\n`);
  return changesIn({ stdout: stdout.join('') }, software, isAdopted);
};

test('packages are grouped by what apt would do with them', () => {
  const { installs, replaces, obstacles } = changes({
    apt: `Reading package lists...
Remv chrony [4.6.1-3]
Inst systemd [257.7-1] (257.13-1~deb13u1 Debian:13.8/stable [amd64])
Inst nftables (1.1.3-1 Debian:13.8/stable [amd64])
Conf nftables (1.1.3-1 Debian:13.8/stable [amd64])
E: Unable to locate package serf`,
  });
  assert.deepEqual(installs, ['nftables']);
  assert.deepEqual(replaces, ['the version of the package systemd']);
  assert.deepEqual(obstacles, ['apt: Unable to locate package serf', 'apt would remove chrony']);
});

test('files and SSH settings of the machine itself are listed before they are replaced', () => {
  const { replaces, newFiles } = changes({
    present: '/usr/local/bin/serf',
    keys: 'port 22\nauthorizedkeyscommand /usr/bin/sss_ssh_authorizedkeys\n',
  });
  assert.deepEqual(replaces, [
    'the file /usr/local/bin/serf',
    "sshd's AuthorizedKeysCommand, which is /usr/bin/sss_ssh_authorizedkeys",
  ]);
  assert.ok(newFiles.includes('/usr/local/bin/node-agent'));
  assert.ok(!newFiles.includes('/usr/local/bin/serf'));
  assert.deepEqual(changes({ keys: 'authorizedkeyscommand none' }).replaces, []);
});

test('a service in the way is an obstacle, but not when it is our own', () => {
  const said = {
    busy: 'inactive\nactive',
    ports: `tcp LISTEN 0 128 0.0.0.0:22 0.0.0.0:*
udp UNCONN 0 0 0.0.0.0:5353 0.0.0.0:*
tcp LISTEN 0 128 0.0.0.0:80 0.0.0.0:*
tcp LISTEN 0 128 [::]:7946 [::]:*`,
  };
  assert.deepEqual(changes(said).obstacles, [
    'it runs its own munge.service',
    'another program uses port 7946',
  ]);
  assert.deepEqual(changes(said, true).obstacles, []);
});

test('a file of the machine is found under a name that is special to a shell', async (t) => {
  const folder = mkdtempSync(path.join(tmpdir(), 'examine-test.'));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  const files = ['a b', 'a\\tb', 'a*'].map((name) => ({
    path: path.join(folder, name),
    mode: 0o644,
    text: '',
  }));
  for (const file of files.slice(0, 2)) writeFileSync(file.path, '');
  const own = { ...software, packages: [], links: [], files };
  const { script, args = [] } = examining(own, false);
  const { replaces } = changesIn(await tryRun(['sh', '-c', script, 'sh', ...args]), own, false);
  assert.deepEqual(
    replaces.filter((text) => text.includes(folder)),
    [`the file ${folder}/a b`, `the file ${folder}/a\\tb`],
  );
});

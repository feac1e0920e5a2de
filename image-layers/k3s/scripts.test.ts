import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import * as path from 'node:path';
import { type TestContext, test } from 'node:test';
import { K3S_FOLDER, k3s } from './layer.ts';

/** The script `start` with a k3s that makes a database, unless its snapshot is bad. */
function machine(t: TestContext) {
  const folder = mkdtempSync(path.join(tmpdir(), 'k3s-start.'));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  const data = path.join(folder, 'lib', 'k3s');
  const script = k3s.files.find((file) => file.path === `${K3S_FOLDER}/start`);
  assert.ok(script && 'text' in script);
  const program = (name: string, text: string) => {
    writeFileSync(path.join(folder, name), text, { mode: 0o755 });
  };
  program('start', String(script.text).replaceAll(K3S_FOLDER, folder));
  program('clean-up', '#!/bin/sh\n');
  program('server-token', 'secret');
  program('kubelet.conf', '');
  program(
    'k3s',
    `#!/bin/sh
mkdir -p '${data}/server/db'
case "$*" in
  *=bad*) exit 1 ;;
  *=*) echo "restored by $K3S_TOKEN" >'${data}/server/db/made'; exit ;;
  *--cluster-reset) echo alone >>'${data}/server/db/made'; exit ;;
esac
[ -e '${data}/server/db/made' ] || echo empty >'${data}/server/db/made'
`,
  );
  return {
    start: (membership: string, ...more: string[]) =>
      execFileSync(
        path.join(folder, 'start'),
        [data, membership, ...more, 'server', '--config', path.join(folder, 'config.yaml')],
        { stdio: 'pipe' },
      ),
    read: (file: string) => {
      const found = path.join(folder, 'lib', file);
      return existsSync(found) ? readFileSync(found, 'utf8').trim() : undefined;
    },
    write(file: string, text: string) {
      mkdirSync(path.dirname(path.join(folder, 'lib', file)), { recursive: true });
      writeFileSync(path.join(folder, 'lib', file), text);
    },
  };
}

test('another seat in the same Kubernetes sets the database aside; volumes stay', (t) => {
  const { start, read, write } = machine(t);
  start('kube-a');
  write('k3s/storage/volume', 'kept');
  write('k3s/server/db/made', 'the first');
  start('kube-a');
  assert.equal(read('k3s/server/db/made'), 'the first');
  start('kube-b', '--restore', 'good');
  assert.deepEqual(
    [read('k3s/server/db/made'), read('k3s.old/server/db/made'), read('k3s/storage/volume')],
    ['restored by secret', 'the first', 'kept'],
  );
  // With its data it begins from no snapshot again.
  write('k3s/server/db/made', 'the second');
  start('kube-b', '--restore', 'good');
  assert.equal(read('k3s/server/db/made'), 'the second');
});

test('a restore that fails is retried, and the database of before stays aside', (t) => {
  const { start, read, write } = machine(t);
  start('kube-a');
  write('k3s/server/db/made', 'the first');
  for (const _ of [1, 2]) assert.throws(() => start('kube-b', '--restore', 'bad'));
  assert.equal(read('k3s.old/server/db/made'), 'the first');
  start('kube-c', '--restore', 'good');
  assert.deepEqual(
    [read('k3s/server/db/made'), read('k3s.old/server/db/made')],
    ['restored by secret', 'the first'],
  );
});

test('a server that is left begins alone with a copy of its data', (t) => {
  const { start, read, write } = machine(t);
  start('kube-a');
  write('k3s/server/db/made', 'the first\n');
  start('kube-b', '--restore', 'own');
  assert.deepEqual(
    [read('k3s/server/db/made'), read('k3s.old/server/db/made')],
    ['the first\nalone', 'the first'],
  );
});

test('the data of another Kubernetes are set aside whole', (t) => {
  const { start, read, write } = machine(t);
  start('kube-a');
  write('k3s/storage/volume', 'theirs');
  start('other-a');
  assert.deepEqual([read('k3s/storage/volume'), read('k3s.old/storage/volume')], [undefined, 'theirs']);
});

test('the rules of pods go by the iptables that k3s brings, where an image has none', (t) => {
  const folder = mkdtempSync(path.join(tmpdir(), 'k3s-clean-up.'));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  const script = k3s.files.find((file) => file.path === `${K3S_FOLDER}/clean-up`);
  assert.ok(script && 'text' in script);
  writeFileSync(path.join(folder, 'mounts'), '');
  const text = String(script.text)
    .replaceAll('/proc/self/mounts', `${folder}/mounts`)
    .replaceAll(/\/(run\/|var\/lib\/|sys\/)/g, `${folder}/$1`);
  const programs = path.join(folder, 'lib/k3s/data/current/bin/aux');
  mkdirSync(programs, { recursive: true });
  const program = (name: string, body: string) =>
    writeFileSync(path.join(programs, name), `#!/bin/sh\n${body}\n`, { mode: 0o755 });
  program('iptables-save', "printf '%s\\n' '-A INPUT -j KUBE-FIREWALL' '-A INPUT -j own'");
  program('iptables-restore', `cat >'${folder}/rules'`);
  execFileSync('sh', ['-c', text, 'clean-up', path.join(folder, 'lib/k3s')], {
    // Not those of the machine of the test.
    env: { PATH: '/usr/bin:/bin' },
    stdio: 'pipe',
  });
  assert.equal(readFileSync(path.join(folder, 'rules'), 'utf8'), '-A INPUT -j own\n');
});

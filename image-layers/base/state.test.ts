import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import * as path from 'node:path';
import { type TestContext, test } from 'node:test';
import { diskLayout } from '../../build/assemble/disk/partitions.ts';
import { base } from './layer.ts';
import { smallestDisk } from './state.ts';

const GIB = 2 ** 30;

/** The root of one image, as far as the scripts look at it, and a state partition that it shares with others. */
function rootIn(t: TestContext, name: string, shared: string, files: Readonly<Record<string, string>>) {
  const folder = path.join(shared, name);
  mkdirSync(path.join(shared, 'state'), { recursive: true });
  const put = (file: string, text: string, mode = 0o644) => {
    mkdirSync(path.dirname(path.join(folder, file)), { recursive: true });
    writeFileSync(path.join(folder, file), text, { mode });
  };
  for (const [file, text] of Object.entries(files)) put(file, text);
  put('etc/clusteros/new-root', '');
  put('bin/usermod', `#!/bin/sh\necho "$@" >>${folder}/usermod\n`, 0o755);
  return {
    read: (file: string) => readFileSync(path.join(folder, file), 'utf8'),
    has: (file: string) => existsSync(path.join(folder, file)),
    mode: (file: string) => statSync(path.join(folder, file)).mode & 0o777,
    run(script: string) {
      const text = base.files.find((file) => file.path.endsWith(`/${script}`))?.text ?? '';
      put(
        script,
        text
          .replaceAll('/run/clusteros/state', `${shared}/state`)
          .replace(/(?<![\w.])\/etc/g, `${folder}/etc`),
        0o755,
      );
      const env = { PATH: `${folder}/bin:/usr/sbin:/usr/bin:/sbin:/bin` };
      const { status, stderr } = spawnSync(path.join(folder, script), { env, encoding: 'utf8' });
      assert.equal(status, 0, stderr);
      t.diagnostic(stderr);
    },
  };
}

test("the root of another image gets the machine's id, its host key and its people", (t) => {
  const shared = mkdtempSync(path.join(tmpdir(), 'state.'));
  t.after(() => rmSync(shared, { recursive: true, force: true }));
  const old = rootIn(t, 'old', shared, {
    'etc/machine-id': 'aaaa\n',
    'etc/hostname': 'closet-1\n',
    'etc/ssh/ssh_host_ed25519_key': 'a key\n',
    'etc/passwd':
      'root:x:0:0::/root:/bin/sh\nserf:x:900:900::/:/bin/false\nada:x:1000:1000::/home/ada:/bin/sh\n',
    'etc/shadow': 'root:*:1::::::\nada:$y$secret:1::::::\n',
    'etc/group': 'sudo:x:27:ada\nada:x:1000:\nlab:x:1500:ada\n',
    'etc/gshadow': 'sudo:*::ada\nada:!::\nlab:!::ada\n',
  });
  old.run('keep-identity');
  assert.equal(old.has('etc/clusteros/new-root'), false, 'a root that has started keeps its own');
  assert.equal(old.mode('../state/identity.tar'), 0o600);

  const next = rootIn(t, 'next', shared, {
    'etc/machine-id': '',
    'etc/passwd': 'root:x:0:0::/root:/bin/bash\nserf:x:901:901::/:/bin/false\n',
    'etc/shadow': 'root:*:2::::::\n',
    'etc/group': 'sudo:x:27:\n',
    'etc/gshadow': 'sudo:*::\n',
    'etc/subuid': '',
    'etc/subgid': '',
    'etc/ssh/sshd_config': '',
  });
  next.run('restore-identity');
  assert.equal(next.read('etc/machine-id'), 'aaaa\n');
  assert.equal(next.read('etc/hostname'), 'closet-1\n');
  assert.equal(next.read('etc/ssh/ssh_host_ed25519_key'), 'a key\n');
  // Users of the system are the image's.
  assert.equal(
    next.read('etc/passwd'),
    'root:x:0:0::/root:/bin/bash\nserf:x:901:901::/:/bin/false\nada:x:1000:1000::/home/ada:/bin/sh\n',
  );
  assert.match(next.read('etc/shadow'), /^ada:\$y\$secret:/m);
  assert.match(next.read('etc/group'), /^lab:x:1500:ada$/m);
  assert.match(next.read('usermod'), /^--append --groups sudo ada$/m);
  assert.equal(next.has('etc/clusteros/new-root'), false, 'it happens once');
});

test('a disk of the earlier layout starts, and its console says to install again', (t) => {
  const folder = mkdtempSync(path.join(tmpdir(), 'state.'));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  const script = base.files.find((file) => file.path.endsWith('/mount-state'))?.text ?? '';
  // No partition is found there.
  const inFolder = script.replaceAll('/sys/dev/block', folder).replaceAll('/run/issue.d', folder);
  assert.equal(spawnSync('sh', ['-c', inFolder]).status, 0);
  assert.match(
    readFileSync(path.join(folder, '70-clusteros-disk.issue'), 'utf8'),
    /no partition.*Install again/,
  );
});

test('a disk of 8 GB as sold has room for two roots of 3 GiB and the state', () => {
  assert.ok(smallestDisk(3 * GIB) < 7.8e9);
  const { root } = diskLayout(8 * GIB, 3 * GIB);
  assert.ok(root.offset + 2 * root.length + GIB < smallestDisk(3 * GIB));
});

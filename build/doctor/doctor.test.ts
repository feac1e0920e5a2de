import assert from 'node:assert/strict';
import { test } from 'node:test';
import { reportAsText } from '../cli/doctor.ts';
import { judgePods } from './pods.ts';
import { versionIn } from './programs.ts';

test('versions are found in the output of real programs', () => {
  assert.equal(versionIn('QEMU emulator version 7.2.22 (Debian 1:7.2+dfsg-7)'), '7.2.22');
  assert.equal(versionIn('OpenSSH_9.2p1 Debian-2+deb12u6, OpenSSL 3.0'), '9.2p1');
  assert.equal(versionIn('mke2fs 1.47.0 (5-Feb-2023)'), '1.47.0');
  assert.equal(versionIn('no number'), undefined);
});

test('the report says what is missing, what needs it, and how to install it', () => {
  const text = reportAsText({
    programs: [
      {
        name: 'zstd',
        present: false,
        required: true,
        version: undefined,
        neededBy: 'image',
        install: 'sudo apt-get install zstd',
      },
      {
        name: 'ubuntu-keyring',
        present: false,
        required: false,
        version: undefined,
        neededBy: 'x',
        install: 'y',
      },
    ],
    mayBuild: { ok: false, reason: 'no subordinate ids', fix: 'usermod' },
    accelerator: { accel: 'tcg', reason: 'no /dev/kvm' },
    pods: judgePods('br_netfilter\n'),
    memoryBytes: 2 ** 30,
    freeBytes: 2 ** 40,
    cacheFolder: '/c',
    ok: false,
  });
  assert.match(text, /MISSING {2}zstd +sudo apt-get install zstd\n +for image/);
  assert.match(text, /absent {3}ubuntu-keyring/);
  assert.match(text, /memory +1 GiB available \(low/);
  assert.match(
    text,
    /^pods +containers cannot run pods: .*br_netfilter.*; fix: run: sudo modprobe br_netfilter$/m,
  );
  assert.match(text, /building +no subordinate ids/);
  assert.match(text, /doctor --fix\nthis machine cannot build images; fix: usermod$/);
});

test('each part of the kernel that pods lack is named with its remedy', () => {
  assert.equal(judgePods('').ok, true);
  const { ok, reason, fix } = judgePods('vxlan\nmemory\n');
  assert.equal(ok, false);
  assert.match(reason, /VXLAN.*, the memory cgroup controller is disabled$/);
  assert.match(fix ?? '', /^run: sudo modprobe vxlan; start the kernel without cgroup_disable=memory/);
});

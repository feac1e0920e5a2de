// needs: loops
/** carry.sh between two real roots. Only the builder's ext4 has files whose time of change is a whole second. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import * as path from 'node:path';
import { test } from 'node:test';
import { buildExt4 } from '../../../build/assemble/ext4/build.ts';
import { wholeImage } from '../../../build/assemble/segments.ts';
import { applyOverlay } from '../../../build/assemble/tree/overlay.ts';
import { slotScript } from './slots.ts';

const skip = process.getuid() !== 0 && 'mounts need root';

const imageFiles = (name, id) => ({
  '/etc/passwd': `root:x:0:0::/root:/bin/sh\n${name}:x:${id}:${id}::/:/bin/false\n`,
  '/etc/shadow': `root:*:1::::::\n${name}:!:1::::::\n`,
  '/etc/group': `root:x:0:\nsudo:x:27:${name}\nnetwork:x:${id}:\n`,
  '/etc/clusteros/node.yaml': `${name}\n`,
  '/etc/sysctl.d/50.conf': `${name}\n`,
  '/usr/.keep': '',
});

/** Runs the script in a folder with the roots a and b, which borrow this machine's programs. */
async function withRoots(t, script) {
  const cwd = mkdtempSync(path.join(tmpdir(), 'cos-carry-'));
  t.after(() => rmSync(cwd, { recursive: true }));
  for (const [name, id] of [
    ['a', 100],
    ['b', 101],
  ]) {
    const files = Object.entries(imageFiles(name, id)).map(([path, text]) => ({ path, text, mode: 0o644 }));
    const links = ['bin', 'lib', 'lib64'].map((it) => ({ path: `/${it}`, target: `usr/${it}` }));
    const tree = applyOverlay(new Map(), { files, links, units: [], removes: [], programs: [] }, 1e9);
    const image = buildExt4(tree, {
      size: 32 * 2 ** 20,
      uuid: Buffer.alloc(16, id),
      label: 'root',
      epoch: 1e9,
    });
    writeFileSync(path.join(cwd, `${name}.img`), await wholeImage(image));
    mkdirSync(path.join(cwd, name));
  }
  const mounts = 'for it in a b; do mount -o loop $it.img $it; mount --bind -o ro /usr $it/usr; done';
  const input = ['set -eu', slotScript('carry.sh'), mounts, 'a=$PWD/a b=$PWD/b', script].join('\n');
  const env = { PATH: '/usr/sbin:/usr/bin', LC_ALL: 'C' };
  return execFileSync('unshare', ['--mount', 'sh', '-s'], { cwd, input, env, encoding: 'utf8' })
    .trim()
    .split('\n');
}

const LIVED_IN = `echo 'ann:x:1000:1000::/home/ann:/bin/sh' >>a/etc/passwd; echo 'ann:hash:1::::::' >>a/etc/shadow
sed -i 's/^root:./root:own/' a/etc/shadow; sed -i '/^sudo/s/$/,ann/' a/etc/group; echo ann:x:1000: >>a/etc/group
echo edited >a/etc/clusteros/node.yaml; echo stray >a/etc/stray; mkdir -p -m 700 a/root/.ssh; echo key >'a/root/.ssh/my keys'
carry $a $b`;

test('local files and people come along; what nobody changed comes from the new image', {
  skip,
}, async (t) => {
  const shown =
    'cd b; cat etc/shadow etc/group etc/clusteros/* etc/sysctl.d/* root/.ssh/*; stat -c %a root/.ssh; test ! -e etc/stray';
  assert.deepEqual(await withRoots(t, `${LIVED_IN}\n${shown}`), [
    ...['root:own:1::::::', 'b:!:1::::::', 'ann:hash:1::::::'],
    ...['root:x:0:', 'sudo:x:27:b,ann', 'network:x:101:', 'ann:x:1000:'],
    ...['edited', 'b', 'key', '700'],
  ]);
});

test('a rollback brings back no account and no key that was removed since', { skip }, async (t) => {
  const script = `${LIVED_IN}
sed -i '/^ann/d; s/,ann//' b/etc/passwd b/etc/shadow b/etc/group; rm b/root/.ssh/*
carry $b $a; grep -r ann a/etc || ls a/root/.ssh; cat a/etc/clusteros/* a/etc/sysctl.d/*`;
  assert.deepEqual(await withRoots(t, script), ['edited', 'a']);
});

test('the list of further places is read as editors save it', { skip }, async (t) => {
  const list = String.raw`printf '\357\273\277/opt/my tool/ \r\n# /opt/other\r\n\r\n/\r\n/opt/none\r  /etc/last'`;
  const script = `mkdir -p 'a/opt/my tool'; touch 'a/opt/my tool/x' a/opt/other a/etc/last
for code in UTF-8 UTF-16LE UTF-16BE; do
  ${list} | iconv -f UTF-8 -t $code >a/etc/clusteros/keep; carry $a $b; echo b/opt/* b/etc/l*; rm -r b/opt b/etc/last
done`;
  assert.deepEqual(await withRoots(t, script), Array(3).fill('b/opt/my tool b/etc/last'));
});

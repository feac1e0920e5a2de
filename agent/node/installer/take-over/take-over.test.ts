// needs: loops
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import * as path from 'node:path';
import { type TestContext, test } from 'node:test';
import { needsLoops } from '../../../../build/flash/testing/sticks.ts';
import { depth } from '../../../../test/depth.ts';
import { blockDevice } from '../../../base/host.ts';
import { hasProtectiveMbr } from '../../../base/media/gpt.ts';
import { makeSandbox } from '../../../testing/sandbox.ts';
import { openImageFolder } from '../image-folder.ts';
import { install } from '../install.ts';
import { inPartition, makeOneRoot, partitionsOf } from '../testing/one-root.ts';
import { liveFolder, loopDisk, undoing } from '../testing/system.ts';
import { takeOver } from './take-over.ts';

const SIZE = 400 * 2 ** 20;
const NEEDS = needsLoops('lsblk', 'wipefs', 'mkfs.ext4', 'mkfs.vfat', 'sfdisk', 'filefrag', 'python3');
const DEEP = { skip: NEEDS.skip || depth('a takeover with a cut at each step, and its refusals', 3) };
const TAKE_OVER = 'unattended: true\ntake_over: true\n';
const HOME = `find home -printf '%p %y %U:%G %m %n %s %T@ %l\\n' | sort; sha256sum home/student/results
python3 -c 'import os; print(os.getxattr("home/student/results", "user.note"))'`;

function prepare(t: TestContext, sector = 512) {
  const undo = undoing(t);
  const { folder, paths } = makeSandbox(t);
  const source = liveFolder(folder);
  const edit = (from: string, to: string): void => {
    const file = path.join(source, 'install.json');
    writeFileSync(file, readFileSync(file, 'utf8').replace(from, to));
  };
  edit('7600000000', String(SIZE));
  for (const place of [path.join(paths.seed, 'clusteros'), path.dirname(paths.config)])
    mkdirSync(place, { recursive: true });
  writeFileSync(paths.config, 'cluster: {name: new}\nlog: {level: debug}\n');
  const disk = loopDisk(undo, folder, SIZE, sector);
  makeOneRoot(disk);
  const home = inPartition(disk, 3, HOME);
  const run = (settings = TAKE_OVER, stopAt?: RegExp, afterMs?: number) => {
    writeFileSync(path.join(paths.seed, 'clusteros/install.yaml'), settings);
    const stop = new AbortController();
    const abort = (): void => stop.abort(new Error('cut'));
    return install({
      ...{ source, paths, medium: [], loops: [disk.path], signal: stop.signal, say: () => {} },
      asker: { isInteractive: () => false, askLine: async () => 'q' },
      sayProgress: (line) => stopAt?.test(line) && (afterMs ? setTimeout(abort, afterMs) : abort()),
    });
  };
  const assertKept = (): void => {
    assert.equal(
      partitionsOf(disk)
        .map(({ name }) => name)
        .join(),
      'bios-boot,esp,root-a,root-b,state',
    );
    assert.equal(inPartition(disk, 5, HOME), home);
  };
  return { disk, folder, paths, source, home, edit, run, assertKept };
}

test('a disk with one root keeps its node, and a second run erases nothing', NEEDS, async (t) => {
  const { disk, paths, run, assertKept } = prepare(t);
  writeFileSync(path.join(paths.seed, 'meta-data'), '# rollout install: a b\n');
  assert.equal((await run())?.tookOver, true);
  assert.equal(inPartition(disk, 5, 'cat clusteros/taken-over'), '# rollout install: a b\n');
  await assert.rejects(run(`${TAKE_OVER}wipe: all\n`), /no disk to take over/);
  assertKept();
  assert.equal(
    inPartition(disk, 5, 'cat clusteros/cluster.key; tar -xOf identity.tar'),
    'old cluster.key\nold machine-id\nold passwd\nold ssh_host_ed25519_key\nold hostname\n',
  );
  assert.equal(
    inPartition(disk, 5, 'cd old-root; find srv usr var -type f'),
    'srv/data\nusr/local/bin/own\n',
  );
  assert.equal(
    inPartition(disk, 5, 'cat cloud/clusteros-user-data'),
    inPartition(disk, 5, 'cd clusteros/seed; sha256sum -- * | sha256sum | cut -c 1-64'),
  );
  const settings = inPartition(disk, 3, 'cat etc/clusteros/node.yaml etc/systemd/network/*');
  assert.match(settings, /name: old.*level: debug.*\[Link\]\nName=lan0.*Address=192\.0\.2\.7/s);
});

test('too little room is refused in numbers, before any write', NEEDS, async (t) => {
  const { disk, run } = prepare(t);
  inPartition(disk, 3, 'fallocate --length 200M home/large', 'rw');
  const before = statSync(disk.file).mtimeMs;
  await assert.rejects(run(), /keeping 222 MB requires 4\d\d MB free on the old root, which has 1\d\d MB/);
  assert.equal(statSync(disk.file).mtimeMs, before);
});

test('what cannot be kept is refused before any write, and wipe still erases', DEEP, async (t) => {
  const { disk, run } = prepare(t);
  for (const [change, evidence] of [
    ['echo "mesh: {prot: 1}" >etc/clusteros/node.yaml', /node.yaml:1:8: mesh.prot/],
    ['echo "/dev/sdb /home ext4" >>etc/fstab', /another file system at \/home/],
    ['mv home srv; ln -s srv/home home', /\/home is a symbolic link/],
    [': >etc/machine-id', /no node has run/],
    ['cd /; umount /mnt; debugfs -w -R "clri srv/data" "$0"; exit', /has errors/],
  ] as const) {
    inPartition(disk, 3, change, 'rw');
    const before = statSync(disk.file).mtimeMs;
    await assert.rejects(run(), { evidence });
    assert.equal(statSync(disk.file).mtimeMs, before);
  }
  await assert.rejects(run('unattended: true\n'), { code: 'install.no-disk' });
  assert.equal((await run('unattended: true\nwipe: all\n'))?.tookOver, undefined);
  assert.equal(partitionsOf(disk).at(-1)?.name, 'root-a');
});

test('stopped in every step, a takeover is finished even by a seed that says wipe', DEEP, async (t) => {
  const { disk, home, edit, run, assertKept } = prepare(t, 4096);
  const old = `${HOME}; stat --file-system --format %f .`;
  const before = inPartition(disk, 3, old);
  assert.ok(before.startsWith(home));
  for (const afterMs of [30, 60, 120, 200]) {
    await assert.rejects(run(TAKE_OVER, /^Copying/, afterMs), /cut/);
    assert.equal(inPartition(disk, 3, old), before);
  }
  for (const step of [
    /^Making room +[1-9]/,
    /^Moving data +5\d/,
    /^Preparing/,
    /^Writing +[1-9]/,
    /^Restoring/,
  ])
    await assert.rejects(run(TAKE_OVER, step), /cut/);
  edit('"length":67108864', '"length":68157440');
  await assert.rejects(run(), /started with roots of 64MiB, and this image has 65MiB/);
  edit('"length":68157440', '"length":67108864');
  assert.equal((await run('unattended: true\nwipe: all\n'))?.after, 'poweroff');
  assertKept();
});

test('after a power cut during the copy, its room is free again and a rerun finishes', DEEP, async (t) => {
  const { disk, run, assertKept } = prepare(t);
  // The disk as it is while mounted, with the nameless file open.
  const copying = 'exec 3>copy; fallocate --length 250M copy; rm copy; sync -f .';
  inPartition(disk, 3, `${copying}; cp ${disk.file} ${disk.file}.cut; exec 3>&-`, 'rw');
  execFileSync('dd', [`if=${disk.file}.cut`, `of=${disk.path}`, 'bs=4M', 'conv=fsync', 'status=none']);
  await run();
  assertKept();
});

test('after a power cut at each flush, the old system is whole or a rerun finishes', DEEP, async (t) => {
  const outcomes: string[] = [];
  for (let flush = 1; outcomes.at(-1) !== 'new'; flush++) {
    assert.ok(flush < 20);
    await t.test(`flush ${flush}`, async (inner) => {
      const { disk, paths, source, home, run, assertKept } = prepare(inner);
      const start = (): Buffer => execFileSync('head', ['--bytes=32K', disk.path]);
      const before = start();
      const image = await openImageFolder(source);
      const real = await blockDevice.openBlockDevice(disk.path, { size: SIZE, sector: 512, writable: true });
      let left = flush;
      const unflushed: [Buffer, number][] = [];
      const write = async (bytes: Uint8Array, at: number): Promise<void> => {
        if (left === 1) unflushed.unshift([Buffer.from(await real.read(at, bytes.length)), at]);
        await real.write(bytes, at);
      };
      const sync = async (): Promise<void> => {
        if (--left > 0) return await real.sync();
        // Every second write was still in the disk's cache.
        for (const [index, [bytes, at]] of unflushed.entries())
          if (index % 2 === 1) await real.write(bytes, at);
        throw new Error('cut');
      };
      const cut = takeOver({ ...real, write, sync }, image.forSector(512), {
        paths,
        report: '{}',
        sayProgress: () => {},
      });
      await assert.rejects(cut.finally(real.close).finally(image.close), /cut/);
      const outcome = start().equals(before) ? 'old' : hasProtectiveMbr(start()) ? 'new' : 'interrupted';
      outcomes.push(outcome);
      if (outcome === 'old') assert.equal(inPartition(disk, 3, HOME), home);
      if (outcome !== 'new') await run();
      assertKept();
      assert.equal(spawnSync('sfdisk', ['--verify', disk.path]).status, 0);
    });
  }
  assert.match(outcomes.join(' '), /^old (interrupted ){8}new$/);
});

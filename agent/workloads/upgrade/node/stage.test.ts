/** Nodes with real peer channels and stores. Their slots are files, and the steps run in this process. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { mkdirSync, readFileSync, truncateSync, writeFileSync } from 'node:fs';
import * as path from 'node:path';
import { test } from 'node:test';
import { publicKeyOf, publicKeyText, signatureText, signKeyOf } from '../../../../build/trust/minisign.ts';
import { eventually } from '../../../../test/cluster/waits.ts';
import { createLog } from '../../../base/log.ts';
import { startPeer } from '../../../cluster/discovery/testing/peers.ts';
import { pinReleaseKey, recordSerial } from '../../../node/release/trust.ts';
import { putIndex, storeOf } from '../../../node/slots/store.ts';
import { gatherChunks } from '../../../node/slots/write-slot.ts';
import { makeSandbox } from '../../../testing/sandbox.ts';
import { takeChunks } from '../cli/receive.ts';
import { upgradeWork } from '../cli/work.ts';
import { createStage } from './stage.ts';
import { offerBundles } from './transfer.ts';

const SAMPLE = path.join(import.meta.dirname, '../../../../build/assemble/upgrade/testdata/format-1');
const [index, sums] = ['b.index', 'SHA256SUMS'].map((name) => readFileSync(path.join(SAMPLE, name)));
const UPGRADE = { run: 'r', bundle: hash('sha256', index), build: 'b' };
const [OURS, THEIRS] = [1, 2].map((byte) => signKeyOf(Buffer.alloc(32, byte)));
const KEPT = 'from the running root\n';

async function addNode(t, cluster, kept = KEPT) {
  const { paths } = makeSandbox(t);
  const { channel, id, port } = await startPeer(t, cluster.length + 1);
  const [root, slot] = ['root', 'slot'].map((name) => path.join(paths.state, name));
  mkdirSync(root, { recursive: true });
  writeFileSync(path.join(root, 'kept'), kept);
  writeFileSync(slot, '');
  truncateSync(slot, 2 ** 26);
  await pinReleaseKey(paths, publicKeyText(publicKeyOf(OURS)));
  const work = (...words) => upgradeWork({ paths }, { root }, words);
  const slots = {
    inspect: async () => `slot ${2 ** 26}\nvariant metal`,
    begin: (bundle) => work('gather', bundle, slot).then(() => slot),
    finish: (bundle) => work('finish', bundle, slot),
    provide: (bundle, list) => work('provide', bundle, list),
  };
  const get = (name) => (name === 'cards' ? cluster : undefined);
  const context = {
    paths,
    channel,
    get,
    members: () => cluster,
    log: createLog({ write() {}, level: 'info' }),
  };
  offerBundles(context, slots);
  const stage = createStage({ context, slots, me: id, imageId: 'debian-13-amd64-0b', signal: t.signal });
  const node = {
    ...{
      id,
      paths,
      root,
      channel,
      status: 'alive',
      address: '127.0.0.1',
      card: { id, ports: { peer: port } },
    },
    isOverwritten: false,
    stage: () =>
      stage(
        UPGRADE,
        async () => Object.assign(node, { isOverwritten: true }),
        () => {},
      ),
    read: (name) =>
      execFileSync('/usr/sbin/debugfs', ['-R', `cat ${name}`, slot], { stdio: 'pipe' }).toString(),
  };
  cluster.push(node);
  return node;
}

async function clusterWith(t, signature = signatureText(sums, OURS, 'serial:7')) {
  const cluster = [];
  const { paths, root } = await addNode(t, cluster);
  const store = storeOf(paths, UPGRADE.bundle);
  await putIndex(store, { sums: sums.toString(), signature }, [index]);
  await gatherChunks(store, root);
  await takeChunks(store, path.join(SAMPLE, 'b.bundle'));
  writeFileSync(store.complete, '');
  return cluster;
}

test('a bundle travels from node to node, also after the first one has died', async (t) => {
  const cluster = await clusterWith(t);
  assert.equal(await (await addNode(t, cluster)).stage(), 7);
  await cluster[0].channel.stop();
  const last = await addNode(t, cluster);
  assert.equal(await last.stage(), 7);
  assert.equal(last.read('sent'), 'from the bundle\n');
});

test('a node with another image gets chunks that the operator never sent', async (t) => {
  const node = await addNode(t, await clusterWith(t), 'older');
  assert.equal((await node.stage()).step, 'staging');
  await eventually('it is staged', async () => (await node.stage()) === 7, { deadlineMs: 30_000 });
  assert.equal(node.read('kept'), KEPT);
});

test("a peer's unsigned, foreign or older bundle leaves the idle slot alone", async (t) => {
  const cases = {
    unsigned: '',
    foreign: signatureText(sums, THEIRS, 'serial:9'),
    older: signatureText(sums, OURS, 'serial:6'),
  };
  for (const [code, signature] of Object.entries(cases)) {
    const node = await addNode(t, await clusterWith(t, signature));
    await recordSerial(node.paths, 'image', 7);
    await assert.rejects(node.stage(), { code: `release.${code}` });
    assert.equal(node.isOverwritten, false);
  }
});

test('a full state disk is named, and staging continues once there is room', {
  skip: process.getuid() !== 0 && 'mounts need root',
}, async (t) => {
  const node = await addNode(t, await clusterWith(t));
  const folder = path.join(node.paths.state, 'bundles');
  execFileSync('mount', ['--mkdir', '-t', 'tmpfs', '-o', 'size=100M', 'full', folder]);
  try {
    await assert.rejects(node.stage(), { code: 'disk.full', message: /100 MiB are left/ });
  } finally {
    execFileSync('umount', [folder]);
  }
  assert.equal(await node.stage(), 7);
});

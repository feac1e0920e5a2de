import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import * as path from 'node:path';
import { test } from 'node:test';
import { DEFAULT_SETTINGS } from '../../base/config/settings.ts';
import { createLog } from '../../base/log.ts';
import type { SignedCard } from '../../base/records/signed-card.ts';
import { machineOf } from '../../node/identity/machine.ts';
import { makeSandbox } from '../../testing/sandbox.ts';
import type { View } from '../engine/controller.ts';
import type { Resources } from '../engine/resources.ts';
import { renewMac } from './card.ts';
import { createCardSaver, loadCards, SAVE_MS } from './cards-file.ts';
import type { PeerChannel } from './channel/channel.ts';
import type { Peer } from './channel/types.ts';
import { createClones } from './clones.ts';
import { createLiveness } from './liveness.ts';
import { ownCardController } from './own-card.ts';
import { createOwnPast, pastOf } from './own-past.ts';
import { cardOf, identityOf, keyOf, signedOf, tableOf } from './testing/peers.ts';
import { readVersions } from './versions.ts';

const log = createLog({ write: () => {} });

test('cards of the last run are read again; a damaged or missing file is an empty one', async (t) => {
  const { folder } = makeSandbox(t);
  assert.deepEqual(await loadCards(folder, log), []);
  const saver = createCardSaver(folder, () => 0);
  await saver.save(tableOf(1, 2), keyOf(1));
  const ids = [1, 2].sort((a, b) => (identityOf(a).id < identityOf(b).id ? -1 : 1));
  assert.deepEqual(
    await loadCards(folder, log),
    ids.map((byte) => signedOf(byte)),
  );
  for (const damage of ['', '{', '{"version":2}', '[]', '\0'.repeat(100)]) {
    writeFileSync(path.join(folder, 'cards.json'), damage);
    assert.deepEqual(await loadCards(folder, log), []);
  }
});

test('cards are written when they or the key have changed, at most every 5 seconds', async (t) => {
  const { folder } = makeSandbox(t);
  let nowMs = 0;
  const saver = createCardSaver(folder, () => nowMs);
  const count = async () => (await loadCards(folder, log)).length;
  assert.equal(await saver.save(tableOf(1), keyOf(1)), undefined);
  nowMs = 1_000;
  assert.equal(await saver.save(tableOf(1), keyOf(1)), undefined);
  assert.equal(await saver.save(tableOf(1, 2), keyOf(1)), SAVE_MS - 1_000);
  assert.equal(await count(), 1);
  assert.equal(await saver.save(tableOf(1, 2), keyOf(1), true), undefined);
  assert.equal(await count(), 2);
  nowMs += SAVE_MS;
  assert.equal(await saver.save(tableOf(1, 2), keyOf(2)), undefined);
  const [first] = (await loadCards(folder, log)) as SignedCard[];
  assert.equal(first?.mac, renewMac(first ?? assert.fail(), keyOf(2).card).mac);
});

test('a machine that gave up its identity remembers it for ten minutes, even after a restart', async (t) => {
  const { folder } = makeSandbox(t);
  const file = path.join(folder, 'duplicate.json');
  let nowMs = 0;
  const make = (instance: string) => createClones({ instance, file, log, now: () => nowMs });
  const first = make('bb'.repeat(8));
  const other = { instance: 'aa'.repeat(8), memberMs: 5_000, duplicate: false };
  assert.equal(first.met(first.standing(), other, '192.168.1.5'), 'yields');
  assert.equal(first.isClone(), true);
  assert.match(first.conditions()[0]?.summary ?? '', /192\.168\.1\.5/);
  await first.save();
  const again = make('cc'.repeat(8));
  await again.load();
  assert.equal(again.isClone(), true);
  nowMs = 600_000;
  assert.equal(again.isClone(), false);
  assert.deepEqual(again.conditions(), []);
  await again.save();
  const last = make('dd'.repeat(8));
  await last.load();
  assert.equal(last.isClone(), false);
});

test('the older member keeps the identity, even if its clone restarts first', () => {
  let nowMs = 0;
  const make = (instance: string) => createClones({ instance, file: '/nowhere', log, now: () => nowMs });
  const [original, clone] = [make('ff'.repeat(8)), make('00'.repeat(8))];
  original.setMember(true);
  nowMs = 10_000;
  clone.setMember(true);
  assert.equal(clone.met(clone.standing(), original.standing(), 'a'), 'yields');
  assert.equal(original.met(original.standing(), clone.standing(), 'b'), 'keeps');
  const rebooted = make('ff'.repeat(8));
  assert.equal(rebooted.met(rebooted.standing(), clone.standing(), 'b'), 'keeps');
  assert.equal(rebooted.isClone(), false);
});

test('a third node refuses the younger of two machines with one identity, not a restarted one', async () => {
  const standing = (instance: string, memberMs = 0) => ({ instance, memberMs, duplicate: false });
  const peer = (address: string, instance: string, memberMs = 0): Peer => ({
    id: identityOf(2).id,
    card: cardOf(identityOf(2)),
    address,
    standing: standing(instance, memberMs),
  });
  let alive = true;
  let calls = 0;
  const channel = {
    call: async () => {
      calls += 1;
      return alive
        ? { answer: null, peer: peer('192.168.1.5', 'aa', 9_000) }
        : { failed: 'connection refused' };
    },
  } as unknown as PeerChannel;
  const liveness = createLiveness(() => channel);
  assert.equal(await liveness.check(peer('192.168.1.5', 'aa')), undefined);
  assert.equal(await liveness.check(peer('192.168.1.6', 'aa')), undefined, 'another link of the same run');
  assert.equal(await liveness.check(peer('192.168.1.5', 'aa')), undefined);
  assert.equal(calls, 0);
  const refused = await liveness.check(peer('192.168.1.7', 'bb', 10));
  assert.equal(refused?.reason, 'identity in use by 192.168.1.5');
  assert.equal(await liveness.check(peer('192.168.1.5', 'cc')), undefined, 'started again where it was');
  alive = false;
  assert.equal(await liveness.check(peer('192.168.1.7', 'bb')), undefined, 'moved while it was off');
});

test('the sequence of the own card increases with each run, each day and each change', async (t) => {
  const { paths } = makeSandbox(t);
  mkdirSync(paths.state, { recursive: true });
  const values: Partial<Resources> = {
    facts: {
      identity: identityOf(1),
      identityCreated: false,
      key: Buffer.alloc(32, 1),
      settings: { settings: DEFAULT_SETTINGS },
      seed: [],
      holdsSeedSettings: false,
      spoilt: [],
      storage: undefined,
    },
    links: [],
  };
  const view: View = { get: (name) => values[name] as never, nudge: () => {} };
  let nowMs = 0;
  let seen = 0;
  let answered = true;
  let board = 'board-1';
  let past = createOwnPast();
  const onDisk = () => JSON.parse(readFileSync(path.join(paths.state, 'own-card.json'), 'utf8')).sequence;
  const sequence = async (controller: ReturnType<typeof make>) => {
    const { outputs } = await controller.reconcile(view, new AbortController().signal);
    const body = outputs?.ownCard?.body;
    return body && JSON.parse(Buffer.from(body, 'base64').toString()).sequence;
  };
  const make = () => {
    past = createOwnPast();
    return ownCardController({
      stateFolder: paths.state,
      configFolder: path.dirname(paths.config),
      hostKeyFile: '/none',
      log,
      now: () => nowMs,
      keys: () => [keyOf(1)],
      seenSequence: () => seen,
      past,
      machine: async () => machineOf({ board }),
      asked: () => ({ answered, known: 2, graceMs: 10_000 }),
    });
  };
  const first = make();
  assert.equal(await sequence(first), undefined, 'without a place in the mesh there is no card');
  values.mesh = { ready: false, driver: undefined, address: '10.42.7.9', peers: [] };
  assert.equal(await sequence(first), 1);
  assert.equal(await sequence(first), 1);
  nowMs = 86_400_000;
  assert.equal(await sequence(first), 2);
  const second = make();
  assert.equal(await sequence(second), 3);
  assert.equal(await sequence(second), 3);
  values.mesh = { ...values.mesh, address: '10.42.7.10' };
  assert.equal(await sequence(second), 4);
  // Until others have answered it says what it said: they compare the sequence on the disk.
  values.mesh = { ...values.mesh, address: '10.42.7.11' };
  answered = false;
  const held = make();
  assert.equal(await sequence(held), 4);
  answered = true;
  assert.equal(await sequence(held), 5);
  // A restored backup or a clone: others know more. It does not outdo the other machine, here or on the disk.
  seen = 40;
  const restored = make();
  assert.equal(await sequence(restored), 5);
  assert.equal(past.state(), 'behind');
  assert.equal(onDisk(), 5);
  past.settle();
  assert.equal(await sequence(restored), 41);
  assert.equal(onDisk(), 41);
  // In another machine nobody's silence is enough.
  answered = false;
  board = 'board-2';
  const moved = make();
  await sequence(moved);
  nowMs += 10_000;
  assert.equal(await sequence(moved), 41);
  assert.equal(past.state(), 'moved');
  answered = true;
  assert.equal(await sequence(moved), 42);
  answered = false;
  const stays = make();
  await sequence(stays);
  nowMs += 10_000;
  assert.equal(await sequence(stays), 43, 'it is bound to the new machine');
});

test('a card that a full disk cannot store is reported, and the old one is sent meanwhile', async (t) => {
  const { paths, put } = makeSandbox(t);
  const file = put('state/own-card.json', `${JSON.stringify(cardOf(identityOf(1)))}\n`);
  const values: Partial<Resources> = {
    facts: { identity: identityOf(1), settings: { settings: DEFAULT_SETTINGS } } as Resources['facts'],
    mesh: { ready: true, driver: undefined, address: '10.42.7.9', peers: [] },
  };
  let answered = false;
  const controller = ownCardController({
    stateFolder: paths.state,
    configFolder: path.dirname(paths.config),
    hostKeyFile: '/none',
    log,
    now: () => 0,
    keys: () => [keyOf(1)],
    seenSequence: () => 0,
    past: createOwnPast(),
    machine: async () => machineOf({}),
    asked: () => ({ answered, known: 2, graceMs: 10_000 }),
  });
  const view: View = { get: (name) => values[name] as never, nudge: () => {} };
  const pass = () => controller.reconcile(view, new AbortController().signal);
  const before = (await pass()).outputs?.ownCard;
  assert.ok(before);
  // Nothing can take the place of a folder.
  rmSync(file);
  mkdirSync(file);
  answered = true;
  const full = await pass();
  assert.deepEqual(full.outputs?.ownCard, before);
  assert.deepEqual(
    full.conditions?.map(({ code }) => code),
    ['file.unwritable'],
  );
  rmSync(file, { recursive: true });
  const free = await pass();
  assert.notDeepEqual(free.outputs?.ownCard, before);
  assert.deepEqual(free.conditions, []);
});

test('the card on the disk is used when no node knows a newer one, or none answers', () => {
  const asked = { disk: 5, seen: 5, answered: false, known: 2, waitedMs: 0, graceMs: 10_000, moved: false };
  assert.equal(pastOf(asked), 'awaited');
  assert.equal(pastOf({ ...asked, answered: true }), 'current');
  assert.equal(pastOf({ ...asked, waitedMs: 10_000 }), 'current');
  assert.equal(pastOf({ ...asked, known: 0 }), 'current');
  assert.equal(pastOf({ ...asked, known: undefined }), 'awaited');
  assert.equal(pastOf({ ...asked, known: 0, moved: true }), 'moved');
  assert.equal(pastOf({ ...asked, waitedMs: 10_000, moved: true }), 'moved');
  assert.equal(pastOf({ ...asked, answered: true, moved: true }), 'current');
  assert.equal(pastOf({ ...asked, seen: 6, answered: true }), 'behind');
  assert.equal(pastOf({ ...asked, disk: undefined, seen: 6, answered: true }), 'current');
});

test('the versions are those of the installed programs', async (t) => {
  const box = makeSandbox(t);
  box.put('etc/image.json', '{"id":"debian-13-2026.1"}');
  const versions = await readVersions(path.join(box.folder, 'etc'));
  assert.equal(versions.image, 'debian-13-2026.1');
  assert.match(versions.etcd, /^(\d+\.\d+\.\d+|missing)/);
  assert.match(versions.serf, /^(\d+\.\d+\.\d+|missing)/);
});

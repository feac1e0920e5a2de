import assert from 'node:assert/strict';
import { chmodSync, statSync, writeFileSync } from 'node:fs';
import { type TestContext, test } from 'node:test';
import { createLog } from '../../base/log.ts';
import { identityFromSeed } from '../../node/identity/identity.ts';
import { loadKey } from '../../node/identity/key-store.ts';
import { caKeysOf, gossipKeys } from '../../node/identity/key-uses.ts';
import { clusterSubkey, fingerprint, wireguardKeys } from '../../node/identity/keys.ts';
import { retire, retiredKeysFile, saveRetiredKeys } from '../../node/identity/retired-keys.ts';
import { offersMark } from '../../node/seed/offers.ts';
import type { Facts } from '../../node/status/facts.ts';
import { createMemoryEtcd } from '../../testing/memory-etcd.ts';
import { makeSandbox } from '../../testing/sandbox.ts';
import type { Resources } from '../engine/resources.ts';
import { createKeyHolder } from './held-keys.ts';
import { rotationController, STUCK_MS } from './rotation-controller.ts';
import { beginRotation, readAcks } from './rotation-records.ts';
import { nextKeyFile } from './rotation-store.ts';

const [OLD, NEW] = [Buffer.alloc(32, 1), Buffer.alloc(32, 2)];
const next = { rotation: '0123456789abcdef', phase: 'drop', key: NEW } as const;

test('an adopted key becomes the cluster key, and readers of the facts see it', async (t) => {
  const { paths, put } = makeSandbox(t);
  put('state/cluster.key', `${OLD.toString('base64')}\n`);
  const keys = await createKeyHolder(paths.state, () => new Date());
  const before = await offersMark(paths);
  await keys.holdNext(next);
  await keys.adopt(next);
  assert.deepEqual(await loadKey(paths.state), NEW);
  assert.notEqual(await offersMark(paths), before);
  const [previous] = keys.now()?.previous ?? [];
  assert.deepEqual(keys.now(), { current: NEW, previous: [previous] });
  assert.equal(previous?.fingerprint, fingerprint(OLD));
  assert.equal(statSync(retiredKeysFile(paths.state)).mode & 0o777, 0o600);
  const again = await createKeyHolder(paths.state, () => new Date());
  assert.deepEqual(again.now()?.previous?.[0]?.channel, clusterSubkey(OLD, 'channel'));
});

test('damaged key files at run time leave the old keys in use, and other files do not matter', async (t) => {
  const { paths, put } = makeSandbox(t);
  const file = put('state/cluster.key', `${OLD.toString('base64')}\n`);
  const keys = await createKeyHolder(paths.state, () => new Date());
  writeFileSync(file, 'no key');
  assert.deepEqual(await keys.load(), { current: OLD });
  writeFileSync(file, `${NEW.toString('base64')}\n`);
  assert.deepEqual(await keys.load(), { current: NEW });
  await keys.holdNext(next);
  chmodSync(nextKeyFile(paths.state), 0o644);
  put('state/rotation.json/x', '');
  const again = await createKeyHolder(paths.state, () => new Date());
  assert.deepEqual(again.now(), { current: NEW }, 'the rotation gives the next key out again');
});

test('an interrupted adoption of a key resumes, and retires the old key once', async (t) => {
  const { paths, put } = makeSandbox(t);
  put('state/cluster.key', `${OLD.toString('base64')}\n`);
  let keys = await createKeyHolder(paths.state, () => new Date());
  await keys.holdNext(next);
  // Noted as retired, and still in use: it is adopted at the next try, and noted once.
  await saveRetiredKeys(paths.state, retire([], OLD, new Date()));
  keys = await createKeyHolder(paths.state, () => new Date());
  assert.deepEqual([keys.now()?.current, keys.now()?.next], [OLD, next]);
  await keys.adopt(next);
  assert.equal(keys.now()?.previous?.length, 1);
  // Adopted, and the other file still there: the same key twice.
  await keys.holdNext(next);
  keys = await createKeyHolder(paths.state, () => new Date());
  const twice = keys.now() ?? assert.fail();
  assert.deepEqual(gossipKeys(twice), [clusterSubkey(NEW, 'gossip')]);
  assert.deepEqual(caKeysOf(twice), [clusterSubkey(NEW, 'ca')]);
  await keys.adopt(next);
  assert.equal(keys.now()?.previous?.length, 1);
  writeFileSync(retiredKeysFile(paths.state), '{"version":1,"ke');
  assert.deepEqual((await createKeyHolder(paths.state, () => new Date())).now(), { current: NEW });
});

/** One of two nodes while the key is changed; the other one never does anything. */
async function changing(t: TestContext) {
  const { paths, put } = makeSandbox(t);
  put('state/cluster.key', `${OLD.toString('base64')}\n`);
  const [self, other] = [1, 2].map((byte) => identityFromSeed(Buffer.alloc(32, byte), new Date(0)));
  assert.ok(self && other);
  const etcd = createMemoryEtcd();
  const recipients = [self, other].map(({ id, seed }) => ({
    id,
    meshKey: wireguardKeys(seed).publicKey.toString('base64'),
  }));
  const { rotation } = await beginRotation(
    etcd,
    recipients,
    OLD,
    (bytes) => Buffer.alloc(bytes, 3),
    new Date(0),
  );
  let nowMs = 0;
  const said: string[] = [];
  const keys = await createKeyHolder(paths.state, () => new Date());
  const controller = rotationController({
    etcd,
    keys,
    events: {
      record: (happening) => {
        said.push(`${happening.kind} ${happening.details?.phase}`);
        return { at: '', seq: 0, ...happening };
      },
    },
    log: createLog({ write: () => {}, level: 'error' }),
    now: () => nowMs,
    random: () => 0.5,
    seen: () => {},
    isApplied: async () => true,
  });
  const values = {
    facts: { identity: self } as unknown as Facts,
    gossip: { running: true, members: [self, other].map(({ id }) => ({ id, status: 'alive' })) },
    consensus: { genesis: {}, endpoints: ['x'], quorum: true, leader: self.id, voters: [self.id] },
  } as unknown as Partial<Resources>;
  const view = { get: (name: keyof Resources) => values[name] as never, nudge: () => {} };
  const pass = (atMs = 0) => {
    nowMs = atMs;
    return controller.reconcile(view, t.signal);
  };
  const acknowledged = async () => (await readAcks(etcd, rotation.id)).get(self.id)?.phase;
  return { keys, values, said, other, pass, acknowledged };
}

test('a node acknowledges a phase only once its other parts see the keys of it', async (t) => {
  const { keys, values, pass, acknowledged } = await changing(t);
  values.clusterKey = { current: OLD };
  for (let round = 0; round < 5; round += 1) await pass();
  assert.equal(keys.now()?.next?.phase, 'distribute');
  assert.equal(await acknowledged(), undefined);
  values.clusterKey = keys.now() ?? assert.fail();
  await pass();
  assert.equal(await acknowledged(), 'distribute');
});

test('a stuck key change is reported after two minutes, with the nodes it waits for', async (t) => {
  const { keys, values, said, other, pass, acknowledged } = await changing(t);
  await pass();
  values.clusterKey = keys.now() ?? assert.fail();
  for (let round = 0; round < 10; round += 1) assert.deepEqual((await pass()).conditions ?? [], []);
  assert.equal(await acknowledged(), 'distribute');
  assert.deepEqual(said, ['key.rotation distribute']);
  assert.deepEqual((await pass(STUCK_MS - 1)).conditions, []);
  const [condition] = (await pass(STUCK_MS)).conditions ?? [];
  assert.equal(condition?.code, 'rotation.stuck');
  assert.match(condition?.summary ?? '', new RegExp(other.id.slice(0, 8)));
});

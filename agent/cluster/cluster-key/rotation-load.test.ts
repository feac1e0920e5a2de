import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { createLog } from '../../base/log.ts';
import { KEYS, PREFIX } from '../../base/records/keys.ts';
import { identityFromSeed } from '../../node/identity/identity.ts';
import { wireguardKeys } from '../../node/identity/keys.ts';
import { createMemoryEtcd } from '../../testing/memory-etcd.ts';
import { registryOf } from '../registry/reduce.ts';
import { rotationController } from './rotation-controller.ts';
import {
  acknowledge,
  beginRotation,
  moveRotation,
  readAcks,
  readRecipients,
  readRotation,
} from './rotation-records.ts';

const OLD = Buffer.alloc(32, 1);
const SELF = identityFromSeed(Buffer.alloc(32, 1), new Date(0));
const VOTER = 'V'.repeat(43);
const RECIPIENT = { id: SELF.id, meshKey: wireguardKeys(SELF.seed).publicKey.toString('base64') };

/** A node without a vote, whose registry is always current. */
function follower(voterCard) {
  const etcd = createMemoryEtcd();
  const reads = [];
  let held = { current: OLD };
  let nowMs = 0;
  const controller = rotationController({
    etcd: {
      ...etcd,
      range: (key, options) => {
        reads.push(key);
        return etcd.range(key, options);
      },
    },
    keys: {
      now: () => held,
      load: async () => held,
      reach: async (reached) => {
        held = { ...held, reached };
      },
      holdNext: async (next) => {
        held = { ...held, next };
      },
    },
    events: { record: () => {} },
    log: createLog({ write: () => {} }),
    ...{ now: () => nowMs, random: () => 0.5, seen: () => {}, isApplied: async () => true },
  });
  /** A pass each second, as if its inputs kept changing. @returns the keys that it read */
  const run = async (seconds) => {
    reads.length = 0;
    for (const endMs = nowMs + seconds * 1_000; nowMs < endMs; ) {
      const values = {
        facts: { identity: SELF },
        clusterKey: held,
        cards: [{ card: { id: VOTER, ...voterCard } }],
        consensus: { genesis: {}, endpoints: ['x'], quorum: true, leader: VOTER, voters: [VOTER] },
        registry: registryOf((await etcd.range(PREFIX, { prefix: true })).kvs).registry,
      };
      const { againMs } = await controller.reconcile({ get: (name) => values[name] });
      if (againMs !== 0) nowMs += 1_000;
    }
    return [...reads];
  };
  const begin = async () => (await beginRotation(etcd, [RECIPIENT], OLD, randomBytes, new Date(0))).rotation;
  const acks = () => etcd.keys().filter((key) => key.includes('acks/'));
  return { etcd, run, begin, acks, phase: () => held.next?.phase };
}

test('an idle node reads the rotation once in five minutes, and follows a new one at once', async () => {
  const { run, begin, phase } = follower({});
  assert.deepEqual(await run(300), [KEYS.rotation]);
  await begin();
  await run(1);
  assert.equal(phase(), 'distribute');
});

test('a node that waits for the next phase rests, and reads no acknowledgement of others', async () => {
  const { etcd, run, begin, phase } = follower({ knowsQuietAcks: true });
  await begin();
  await run(1);
  assert.deepEqual(await run(14), [KEYS.rotation, KEYS.quietAck(SELF.id)]);
  await moveRotation(etcd, await readRotation(etcd), { phase: 'use' });
  await run(1);
  assert.equal(phase(), 'use');
});

test('acknowledgements are outside of the registry, unless a voter has an older agent', async () => {
  const card = { knowsQuietAcks: true };
  const { run, begin, acks } = follower(card);
  await begin();
  await run(1);
  assert.deepEqual(acks(), [KEYS.quietAck(SELF.id)]);
  assert.ok(!acks()[0].startsWith(PREFIX));
  card.knowsQuietAcks = undefined;
  await run(15);
  assert.deepEqual(acks(), [KEYS.quietAck(SELF.id), KEYS.rotationAck(SELF.id)]);
});

test('the driver counts the furthest acknowledgement of this rotation, in either place', async () => {
  const etcd = createMemoryEtcd();
  const [now, former] = ['a'.repeat(16), 'b'.repeat(16)];
  for (const [key, rotation, phase] of [
    [KEYS.rotationAck('older'), now, 'use'],
    [KEYS.quietAck('older'), former, 'done'],
    [KEYS.rotationAck('back'), now, 'trust'],
    [KEYS.quietAck('back'), now, 'use'],
    [KEYS.rotationAck('newer'), now, 'use'],
    [KEYS.quietAck('newer'), now, 'drop'],
  ])
    await acknowledge(etcd, key, rotation, phase);
  const phases = [...(await readAcks(etcd, now))].map(([id, { phase }]) => `${id} ${phase}`);
  assert.deepEqual(phases, ['back trust', 'newer drop', 'older use']);
});

test('the keys of 250 nodes are sealed in four writes that etcd accepts', async () => {
  const etcd = createMemoryEtcd();
  const recipients = Array.from({ length: 250 }, (_, index) => ({ ...RECIPIENT, id: `node${index}` }));
  const { rotation } = await beginRotation(etcd, recipients, OLD, randomBytes, new Date(0));
  assert.equal((await readRecipients(etcd, rotation.id)).size, 250);
  assert.equal((await readRotation(etcd)).revision, '4');
  assert.ok(etcd.transactions.every(({ success }) => success.length < 128));
});

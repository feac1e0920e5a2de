import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { type TestContext, test } from 'node:test';
import { createLog } from '../../base/log.ts';
import type { Phase } from '../../node/identity/key-uses.ts';
import { fingerprint, wireguardKeys } from '../../node/identity/keys.ts';
import { createMemoryEtcd } from '../../testing/memory-etcd.ts';
import { makeSandbox } from '../../testing/sandbox.ts';
import type { PeerChannel } from '../discovery/channel/channel.ts';
import { cardOf, identityOf } from '../discovery/testing/peers.ts';
import type { Resources } from '../engine/resources.ts';
import { createKeyHolder } from './held-keys.ts';
import { answerRekey } from './rekey.ts';
import { rekeyController } from './rekey-controller.ts';
import { beginRotation, moveRotation, readRotation, takeSealed } from './rotation-records.ts';

const OLD = Buffer.alloc(32, 1);
const SLEEPER = identityOf(9);
const VOTERS = [1, 2, 3].map((byte) => identityOf(byte));

/** A node that slept through a change of the key, and voters of whom some answer. */
async function woken(t: TestContext, answering: number, phase: Phase = 'done') {
  const { paths, put } = makeSandbox(t);
  put('state/cluster.key', `${OLD.toString('base64')}\n`);
  const keys = await createKeyHolder(paths.state, () => new Date());
  const etcd = createMemoryEtcd();
  const meshKey = wireguardKeys(SLEEPER.seed).publicKey.toString('base64');
  const { rotation } = await beginRotation(
    etcd,
    [{ id: SLEEPER.id, meshKey }],
    OLD,
    randomBytes,
    new Date(0),
  );
  await moveRotation(etcd, (await readRotation(etcd)) ?? assert.fail(), { phase });
  const key =
    (await takeSealed(etcd, rotation, SLEEPER.id, wireguardKeys(SLEEPER.seed).privateKey)) ?? assert.fail();
  const channel: Pick<PeerChannel, 'call'> = {
    call: async ({ address }, _kind, _body, options) => {
      const index = Number(address.split('.').at(-1)) - 1;
      const id = VOTERS[index]?.id;
      if (id === undefined || index >= answering) return { failed: 'connection refused' };
      const deps = { etcd, fingerprints: () => [rotation.newFingerprint] };
      return answerRekey(deps, SLEEPER.id, options?.replaced).then(
        (answer) => ({ answer, peer: { id } as never }),
        (error: Error) => ({ failed: error.message }),
      );
    },
  };
  const noted: (readonly string[])[] = [];
  let nowMs = 0;
  const controller = rekeyController({
    keys,
    channel,
    voters: {
      now: async () => VOTERS.map(({ id }) => id),
      note: async (voters, present) => void noted.push([...voters, ...present]),
    },
    addressesHeard: () => [],
    events: { record: () => ({}) as never },
    log: createLog({ write: () => {} }),
    now: () => nowMs,
    random: () => 0,
    replaced: () => {},
  });
  const resources = {
    facts: { identity: SLEEPER },
    consensus: { genesis: {}, quorum: false, voters: ['invented'] },
    cards: VOTERS.map((identity, index) => ({
      card: cardOf(identity, { addresses: [`192.168.1.${index + 1}`] }),
    })),
  } as unknown as Resources;
  const look = async () => {
    nowMs += 10_000;
    const view = { get: (name: keyof Resources) => resources[name] as never, nudge: () => {} };
    return controller.reconcile(view, new AbortController().signal);
  };
  const taken = () => fingerprint(keys.now()?.current ?? OLD) === rotation.newFingerprint;
  return { keys, look, taken, noted, resources, next: { rotation: rotation.id, key } };
}

test('a returning node accepts the key from a majority of the last voters only', async (t) => {
  for (const [answering, expected] of [
    [1, false],
    [2, true],
  ] as const) {
    const { look, taken } = await woken(t, answering);
    for (let pass = 0; pass < 3; pass += 1) await look();
    assert.equal(taken(), expected, `${answering} of 3`);
  }
});

test('a node that was left behind in the middle of a change goes on from the phase of the others', async (t) => {
  for (const [ours, theirs, expected] of [
    ['distribute', 'done', 'done'],
    ['use', 'certify', 'certify'],
    ['trust', 'drop', 'done'],
    // It only lacks a quorum, and waits for its turn.
    ['use', 'trust', 'use'],
    ['certify', 'drop', 'certify'],
  ] as const) {
    const { keys, look, taken, resources, next } = await woken(t, 3, theirs);
    await keys.holdNext({ ...next, phase: ours });
    resources.gossip = { members: VOTERS.map(({ id }) => ({ id, status: 'alive' })) } as never;
    for (let pass = 0; pass < 3; pass += 1) assert.deepEqual((await look()).conditions ?? [], []);
    assert.equal(taken() ? 'done' : keys.now()?.next?.phase, expected, `${ours}, the others ${theirs}`);
  }
});

test('a node that missed the start of a change waits for a phase that lets it in, and says so', async (t) => {
  const { keys, look } = await woken(t, 3, 'trust');
  await look();
  const [condition] = (await look()).conditions ?? [];
  assert.match(condition?.evidence ?? '', /in phase trust/);
  assert.deepEqual(keys.now(), { current: OLD });
});

test('a key of an older rotation is always refused', async (t) => {
  const { keys, look, taken } = await woken(t, 3);
  await keys.reach({ id: 'ab'.repeat(8), number: 2 });
  for (let pass = 0; pass < 3; pass += 1) await look();
  assert.equal(taken(), false);
});

test('voters are recorded only while a majority answers, if they are authenticated', async (t) => {
  const { look, noted, resources } = await woken(t, 0);
  await look();
  assert.deepEqual(noted, []);
  resources.consensus = { ...resources.consensus, quorum: true };
  await look();
  assert.deepEqual(noted, [['invented']]);
});

import assert from 'node:assert/strict';
import { existsSync, readFileSync, statSync } from 'node:fs';
import { type TestContext, test } from 'node:test';
import { createLog } from '../../base/log.ts';
import { loadKey } from '../../node/identity/key-store.ts';
import { parseToken, tokenKey } from '../../node/identity/tokens.ts';
import { noteEnrolled, tokenFile } from '../../node/seed/token-file.ts';
import { type Facts, readFacts } from '../../node/status/facts.ts';
import { conditionsOf } from '../../node/status/status.ts';
import { makeSandbox } from '../../testing/sandbox.ts';
import { identityOf, keyOf, startPeer } from '../discovery/testing/peers.ts';
import type { Resources } from '../engine/resources.ts';
import { afterAsking, candidatesOf, MOST_ASKED, planAsking } from './ask-members.ts';
import { enrolmentController } from './enrolment.ts';

const TEXT = `${'T'.repeat(8)}.${'s'.repeat(24)}`;
const OTHER = `${'U'.repeat(8)}.${'s'.repeat(24)}`;
const KEY = Buffer.alloc(32, 1);
const TOKEN = parseToken(TEXT) ?? assert.fail();

/** A member that knows the token of TEXT, and says this to whoever comes with it. */
async function startMember(t: TestContext, answer: unknown) {
  const peer = await startPeer(
    t,
    1,
    { tokens: [{ id: TOKEN.id, key: tokenKey(TOKEN) }] },
    async () => answer,
  );
  return peer.target;
}

/** A node with only a token: its facts, and a pass of its controller over these places. */
async function startNode(t: TestContext, text = TEXT) {
  const { paths, environment, seed } = makeSandbox(t);
  seed('cluster.token', `${text}\n`);
  const look = () => readFacts(paths, environment, { mayCreateIdentity: true });
  const guest = await startPeer(t, 2, { keys: [] });
  const controller = enrolmentController({
    state: paths.state,
    call: guest.channel.call,
    addressesHeard: () => [],
    events: { record: (happening) => ({ at: '', seq: 0, ...happening }) },
    log: createLog({ write: () => {}, level: 'error' }),
    now: () => 0,
    random: () => 0.5,
  });
  const pass = (facts: Facts, places: readonly { address: string; port: number }[]) => {
    const contacts = places.map(({ address, port }) => ({
      address,
      peerPort: port,
      via: 'join' as const,
      heardMs: 0,
    }));
    const values: Partial<Resources> = { facts: { ...facts, identity: identityOf(2) }, contacts };
    return controller.reconcile(
      { get: (name) => values[name] as never, nudge: () => {} },
      new AbortController().signal,
    );
  };
  return { paths, look, pass };
}

test('a machine with a token gets the key from a member, and then keeps only the key', async (t) => {
  const member = await startMember(t, { clusterKey: KEY.toString('base64'), clusterName: 'lab' });
  const { paths, look, pass } = await startNode(t);
  const facts = await look();
  assert.equal(facts.token, TEXT);
  assert.equal(statSync(tokenFile(paths.state)).mode & 0o777, 0o600);
  assert.deepEqual(
    conditionsOf(facts, [], [], 0).map(({ code, state }) => [code, state]),
    [['enrol.waiting', 'waiting']],
  );
  assert.deepEqual((await pass(facts, [member])).conditions, []);
  assert.deepEqual(await loadKey(paths.state), KEY);
  assert.ok(!existsSync(tokenFile(paths.state)));
  const after = await look();
  assert.equal(after.token, undefined);
  assert.deepEqual(
    after.seed.map(({ item, outcome }) => [item, outcome]),
    [['cluster.token', 'taken']],
  );
});

test('a refusal is reported with reason and address, and the token is kept', async (t) => {
  const member = await startMember(t, { refused: 'invalid token: it is used up' });
  const { paths, look, pass } = await startNode(t);
  const facts = await look();
  const nobody = { address: '127.0.0.1', port: 1 };
  const { conditions = [] } = await pass(facts, [member, nobody]);
  assert.match(conditions[0]?.evidence ?? '', /127\.0\.0\.1 port \d+: .*it is used up/);
  assert.match(conditions[0]?.evidence ?? '', /port 1: connection refused/);
  assert.match(conditions[0]?.endedBy ?? '', /token create/);
  assert.equal(readFileSync(tokenFile(paths.state), 'utf8'), `${TEXT}\n`);
  assert.equal(await loadKey(paths.state), undefined);
  const more = conditionsOf(facts, conditions, [], 0);
  assert.deepEqual(
    more.map(({ code }) => code),
    ['enrol.waiting'],
  );
});

test('a peer without the right token neither gets nor gives anything', async (t) => {
  const impostor = await startPeer(t, 5, {
    tokens: [{ id: TOKEN.id, key: Buffer.alloc(32, 6) }],
    keys: [keyOf(9)],
  });
  const { paths, look, pass } = await startNode(t);
  const { conditions = [] } = await pass(await look(), [impostor.target]);
  assert.match(conditions[0]?.evidence ?? '', /does not know the token/);
  assert.equal(await loadKey(paths.state), undefined);
});

test('a power cut between key and token leaves a node that has the key', async (t) => {
  const { paths, look } = await startNode(t);
  await look();
  // As it stands when the power goes right after the key was held.
  await noteEnrolled(paths.state, TOKEN.id);
  const { holdKey } = await import('../../node/identity/key-store.ts');
  await holdKey(paths.state, KEY);
  const facts = await look();
  assert.deepEqual([facts.key, facts.token], [KEY, undefined]);
  assert.ok(!existsSync(tokenFile(paths.state)));
  assert.equal(facts.seed.find(({ item }) => item === 'cluster.token')?.outcome, 'taken');
});

test('a new token on the seed replaces a refused one', async (t) => {
  const { paths, look } = await startNode(t, OTHER);
  assert.equal((await look()).token, OTHER);
  const { writeFileSync } = await import('node:fs');
  writeFileSync(`${paths.seed}/clusteros/cluster.token`, `\ufeff ${TEXT} \n`);
  assert.equal((await look()).token, TEXT);
  writeFileSync(`${paths.seed}/clusteros/cluster.token`, 'no token');
  const facts = await look();
  assert.equal(facts.token, TEXT);
  assert.equal(facts.seed[0]?.outcome, 'refused');
  assert.ok(!JSON.stringify(facts.seed).includes('s'.repeat(24)));
});

test('an enrolment tries sixteen addresses, four at once, with backoff, untried ones first', () => {
  const places = Array.from({ length: 30 }, (_, index) => ({ address: `10.0.0.${index}`, port: 7947 }));
  const candidates = candidatesOf(places, places);
  assert.equal(candidates.length, MOST_ASKED);
  const first = planAsking(candidates, new Map(), 0).targets;
  assert.equal(first.length, 4);
  const asked = new Map(
    first.map(({ address, port }) => [`${address} ${port}`, afterAsking(undefined, 'no', 0, 0.5)]),
  );
  const second = planAsking(candidates, asked, 10_000).targets;
  assert.ok(second.every((target) => !first.includes(target)));
  let one = afterAsking(undefined, 'no', 0, 0.5);
  const pauses = Array.from({ length: 8 }, () => {
    const pause = one.nextMs;
    one = afterAsking(one, 'no', 0, 0.5);
    return pause;
  });
  assert.deepEqual(pauses, [2_000, 4_000, 8_000, 16_000, 32_000, 60_000, 60_000, 60_000]);
});

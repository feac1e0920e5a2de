import assert from 'node:assert/strict';
import { test } from 'node:test';
import { identityFromSeed } from '../../node/identity/identity.ts';
import { createKeeper, type Durable } from './durable.ts';
import { createFounding } from './founding.ts';
import { planGenesis } from './genesis.ts';
import { signGenesis, uuidOf } from './genesis-record.ts';
import type { Observation } from './observation.ts';
import { observationOf } from './testing/observation.ts';
import { heirsToDecline, type OwnCluster, planTwoClusters } from './two-clusters.ts';

const [SELF, SECOND, CUT_OFF] = [1, 2, 3].map((byte) =>
  identityFromSeed(Buffer.alloc(32, byte), new Date(0)),
) as [
  ReturnType<typeof identityFromSeed>,
  ReturnType<typeof identityFromSeed>,
  ReturnType<typeof identityFromSeed>,
];
const uuid = (digit: string) => uuidOf(0, `${digit.repeat(8)}-0000-4000-8000-000000000000`);
const OURS = signGenesis(SELF, { uuid: uuid('a'), expect: 3 });
const HEIR = signGenesis(CUT_OFF, { uuid: uuid('b'), expect: 1, ancestors: [OURS.uuid] });
const HEIR_OF_HEIR = signGenesis(CUT_OFF, { uuid: uuid('c'), expect: 1, ancestors: [HEIR.uuid, OURS.uuid] });
const VOTERS = [SELF.id, SECOND.id, CUT_OFF.id];

const observation = (genesis = HEIR, more: Partial<Observation> = {}) =>
  observationOf(SELF.id, {
    present: [CUT_OFF.id],
    geneses: [{ genesis, carriers: [CUT_OFF.id] }],
    ...more,
  });
const own = (durable: Partial<Durable> = {}, more: Partial<OwnCluster> = {}): OwnCluster => ({
  durable: { genesis: OURS, confirmed: true, started: true, voters: VOTERS, ...durable },
  hasData: true,
  empty: false,
  quorumLostMs: 0,
  ...more,
});

test('without a quorum, a node follows a cluster that an operator recovered', () => {
  assert.equal(planTwoClusters(own(), observation()).kind, 'leave');
});

test('a cluster with a quorum never follows a recovered one without a command', () => {
  assert.deepEqual(heirsToDecline(own({}, { quorum: true, quorumLostMs: undefined }), observation()), [
    HEIR.uuid,
  ]);
  assert.deepEqual(heirsToDecline(own(), observation()), []);
  // After a power cut: no quorum for long.
  const noted = { notFollowed: [HEIR.uuid] };
  assert.equal(planTwoClusters(own(noted), observation()).kind, 'conflict');
  assert.equal(planTwoClusters(own(noted), observation(HEIR_OF_HEIR)).kind, 'conflict');
  assert.equal(planTwoClusters(own({ ...noted, follow: CUT_OFF.id }), observation()).kind, 'leave');
  assert.equal(planTwoClusters(own({ ...noted, follow: SECOND.id }), observation()).kind, 'conflict');
});

test('a declined recovered cluster stays declined after a later power cut', async () => {
  const { durable } = own();
  const disk: Durable[] = [];
  const keeper = createKeeper(durable, async (next) => void disk.push(next));
  const founding = createFounding({
    self: SELF,
    keeper,
    observation: () => observation(),
    call: async () => ({}),
    randomUuid: () => uuid('d'),
    log: { info: () => {}, warning: () => {} },
  });
  await founding.pass({ hasData: true, empty: false, quorum: true });
  assert.deepEqual(disk.at(-1)?.notFollowed, [HEIR.uuid]);
  const { twoClusters } = await founding.pass({ hasData: true, empty: false, quorumLostMs: 0 });
  assert.equal(twoClusters.kind, 'conflict');
  assert.equal(keeper.now().genesis?.uuid, OURS.uuid);
});

test('voters that return after a power cut wait for their quorum first', () => {
  const both = [
    { genesis: HEIR, carriers: [CUT_OFF.id] },
    { genesis: OURS, carriers: [SECOND.id] },
  ];
  const back = observation(HEIR, { present: [CUT_OFF.id, SECOND.id], geneses: both });
  assert.equal(planTwoClusters(own(), back).kind, 'conflict');
  // The second voter has gone over, or is not there.
  assert.equal(
    planTwoClusters(own(), observation(HEIR, { present: [CUT_OFF.id], geneses: both })).kind,
    'leave',
  );
});

test('a new node joins the last member of a cluster whose founder has left', () => {
  const genesis = signGenesis(SECOND, { uuid: uuid('d') });
  const step = planGenesis({ confirmed: false, started: false }, observation(genesis), uuid('e'), 0);
  assert.deepEqual(step, { kind: 'adopt', genesis, ask: undefined });
});

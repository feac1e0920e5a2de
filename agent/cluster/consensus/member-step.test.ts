import assert from 'node:assert/strict';
import { test } from 'node:test';
import { settingsSchema } from '../../base/config/settings.ts';
import type { Gossip } from '../engine/resources.ts';
import type { EtcdMember, EtcdStatus } from '../etcd/types.ts';
import type { Durable } from '../genesis/durable.ts';
import { usualTimers } from '../timers/resource.ts';
import { markOf } from './local-etcd.ts';
import {
  beginPass,
  type MemberSeen,
  type MemberState,
  NEW_MEMBER,
  type ReadyInputs,
  stepMember,
  whomToAsk,
} from './member-step.ts';

const LOCAL = 'https://127.0.0.1:7374';
const KEYS = [Buffer.from('key')];
const settings = settingsSchema.parse({ consensus: { peer_port: 7373, client_port: 7374 } });
const genesis = { uuid: 'u', founder: 'me', signature: '' };
const ours: Durable = { genesis, started: true, confirmed: true, clusterId: '1' };
const memberOf = (name: string): EtcdMember => ({
  ...{ id: name, name, learner: false, peerUrls: [] },
  clientUrls: [`https://${name}:7374`],
});
const [me, other] = [memberOf('me'), memberOf('other')];
const running = { state: 'running', lastLines: [] } as const;
const status = { leader: 'me', memberId: 'me' } as EtcdStatus;
const serving = { members: [me, other], remembered: [me, other], local: true, status };

const inputs = (more: Partial<ReadyInputs> = {}): ReadyInputs => ({
  ...{ self: 'me', settings, caKeys: KEYS, timers: usualTimers(settings), gossip: undefined },
  mesh: { ready: true, driver: 'kernel', address: '10.42.0.1', peers: [] },
  ...{ cards: [], present: [], nowMs: 100_000, leaving: false },
  ...more,
});
/** The other member restarts first: at this time it is not our turn. */
const seen = (more: Partial<MemberSeen> = {}): MemberSeen => ({
  ...{ durable: ours, unit: running, hasData: true, past: 'current', look: serving },
  ...{ outdated: false, mayRestart: false, wallClock: new Date(15_000) },
  ...more,
});
const known: MemberState = beginPass({ ...beginPass(NEW_MEMBER, ours), look: serving, greeted: true }, ours);
const kinds = (more: Partial<MemberSeen>, before = known, given = inputs()) =>
  stepMember(before, given, seen(more)).actions.map(({ kind }) => kind);

test('what a node saw of one cluster does not count in the next', () => {
  const before = { ...known, alarms: ['NOSPACE'], quorumLostMs: 5 };
  assert.deepEqual(beginPass(before, ours), before);
  const after = beginPass(before, { genesis: { ...genesis, uuid: 'next' } });
  assert.deepEqual([after.look.members, after.greeted, after.alarms], [undefined, false, []]);
  assert.equal(after.quorumLostMs, undefined);
});

test('a voter asks its own etcd first, but not one of a cluster that it has left', () => {
  const others = other.clientUrls;
  assert.deepEqual(whomToAsk(known, inputs(), ours, running), {
    local: LOCAL,
    endpoints: [LOCAL, ...others],
  });
  const left = whomToAsk(known, inputs(), { ...ours, staleData: true }, running);
  assert.deepEqual(left, { local: undefined, endpoints: others });
});

test('a learner asks the voters, and its own etcd only for its status', () => {
  const look = { ...serving, members: [{ ...me, learner: true }, other] };
  const durable = { ...ours, genesis: { ...genesis, founder: 'other' } };
  const asked = whomToAsk({ ...known, look }, inputs(), durable, running);
  assert.deepEqual(asked, { local: LOCAL, endpoints: other.clientUrls });
});

test('answers count as a quorum only once the cluster is known by its id', () => {
  const { state } = stepMember(known, inputs(), seen({ durable: { ...ours, clusterId: undefined } }));
  assert.deepEqual([state.look.members, state.quorumLostMs], [undefined, 100_000]);
});

test('the quorum is lost since the first look without a majority, until one answers', () => {
  const lost = { ...serving, members: undefined };
  const first = stepMember(known, inputs(), seen({ look: lost })).state;
  const second = stepMember(first, inputs({ nowMs: 200_000 }), seen({ look: lost })).state;
  assert.deepEqual([first.quorumLostMs, second.quorumLostMs], [100_000, 100_000]);
  assert.equal(stepMember(second, inputs(), seen()).state.quorumLostMs, undefined);
});

test('a member that was removed sets its data aside, and forgets what it saw with it', () => {
  const without = { ...serving, members: [other] };
  const first = stepMember(known, inputs(), seen({ look: without }));
  assert.deepEqual([first.joining.kind, first.state.absentSinceMs], ['run', 100_000]);
  const later = stepMember(first.state, inputs({ nowMs: 130_000 }), seen({ look: without }));
  assert.deepEqual(later.actions, [{ kind: 'set-aside', why: 'the cluster has removed this member' }]);
  assert.equal(later.state.look.members, undefined);
});

test('the founder notes its start once its etcd has a leader', () => {
  const durable = { ...ours, started: undefined };
  assert.deepEqual(kinds({ durable }), ['note-start']);
  assert.deepEqual(kinds({ durable, look: { ...serving, status: { ...status, leader: '0' } } }), []);
});

test('etcd with outdated settings restarts in its turn, or when the order is already given', () => {
  const before = { ...known, timers: 'normal' as const };
  assert.deepEqual(kinds({ outdated: true }, before), []);
  assert.equal(stepMember(before, inputs(), seen({ outdated: true })).state.timers, 'normal');
  const turn = seen({ outdated: true, wallClock: new Date(0) });
  assert.deepEqual(stepMember(before, inputs(), turn).actions, [{ kind: 'restart' }]);
  assert.equal(stepMember(before, inputs(), turn).state.timers, undefined);
  assert.deepEqual(kinds({ outdated: true, mayRestart: true }), ['restart']);

  const third = memberOf('third');
  const gossip = { running: true, members: [{ id: 'third', status: 'failed' }] } as unknown as Gossip;
  const three = seen({ ...turn, look: { ...serving, members: [me, other, third] } });
  const timers = { ...inputs().timers, turn: true };
  assert.deepEqual(stepMember(before, inputs({ gossip, timers }), three).actions, [], 'a voter has failed');
  const lost = seen({ ...turn, look: { ...serving, members: undefined } });
  assert.deepEqual(stepMember(before, inputs({ gossip, timers }), lost).actions, [{ kind: 'restart' }]);
});

test('new CA keys count as applied when etcd runs with them and serves', () => {
  const applied = (more: Partial<MemberSeen>) =>
    stepMember(known, inputs(), seen(more)).state.appliedKeys === markOf(KEYS);
  assert.equal(applied({}), true);
  assert.equal(applied({ outdated: true }), false);
  assert.equal(applied({ look: { ...serving, local: false } }), false);
  const client = { look: { ...serving, members: [other] }, unit: { ...running, state: 'stopped' as const } };
  assert.equal(applied({ ...client, hasData: false }), true, 'a client has no etcd');
});

test('a member greets its cluster once: the founder with the genesis, and only if it stays', () => {
  const greeting = (before: MemberState, given: Partial<ReadyInputs>, durable = ours) =>
    stepMember(before, inputs(given), seen({ durable })).greeting;
  const back = { ...known, greeted: false };
  assert.deepEqual(greeting(back, {}), { founded: genesis, stays: true });
  assert.deepEqual(greeting(back, { leaving: true }), { founded: genesis, stays: false });
  const joined = { ...ours, genesis: { ...genesis, founder: 'other' } };
  assert.deepEqual(greeting(back, {}, joined), { founded: undefined, stays: true });
  assert.equal(greeting(known, {}), undefined);
});

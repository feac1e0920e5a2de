import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { MemberView } from './member.ts';
import { isCalm } from './outcome.ts';

const member: MemberView = {
  unit: { state: 'running', lastLines: [] },
  joining: { kind: 'run' },
  look: { members: [], remembered: [], local: true },
  membership: { kind: 'calm' },
  alarms: [],
};
const facts = {
  durable: { confirmed: true, genesis: { uuid: 'u', founder: 'a', signature: '' } },
  member,
  applied: true,
} as const;

test('a node is calm only when it has its place and the members are as they should be', () => {
  assert.equal(isCalm(facts), true);
  const busy = [
    { ...facts, applied: false },
    { ...facts, durable: { ...facts.durable, confirmed: false } },
    { ...facts, member: { ...member, joining: { kind: 'report-lost' } as const } },
    { ...facts, member: { ...member, look: { ...member.look, members: undefined } } },
    { ...facts, member: { ...member, membership: { kind: 'wait', for: 'the learner' } as const } },
  ];
  for (const one of busy) assert.equal(isCalm(one), false);
});

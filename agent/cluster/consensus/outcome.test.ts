import assert from 'node:assert/strict';
import { test } from 'node:test';
import { settingsSchema } from '../../base/config/settings.ts';
import { observationOf } from '../genesis/testing/observation.ts';
import type { Inputs } from './inputs.ts';
import type { MemberView } from './member.ts';
import { outcomeOf } from './outcome.ts';

const member: MemberView = {
  unit: { state: 'running', lastLines: [] },
  joining: { kind: 'run' },
  look: { members: [], remembered: [], local: true },
  membership: { kind: 'calm' },
  alarms: [],
};
const facts = {
  inputs: { self: 'a', cards: [], settings: settingsSchema.parse({}) } as unknown as Inputs,
  durable: { confirmed: true, genesis: { uuid: 'u', founder: 'a', signature: '' } },
  observation: observationOf('a'),
  founding: { step: { kind: 'none' }, twoClusters: { kind: 'none' }, differing: [] },
  ...{ member, applied: true, tls: undefined, snapshot: { keeps: false } },
} as const;

test('a settled node queries the voters every four seconds, and one with work to do at once', () => {
  const { againMs, restMs } = outcomeOf(facts);
  assert.deepEqual([againMs, restMs], [4_000, 4_000]);
  const busy = [
    { ...facts, applied: false },
    { ...facts, durable: { ...facts.durable, confirmed: false } },
    { ...facts, member: { ...member, joining: { kind: 'report-lost' } as const } },
    { ...facts, member: { ...member, look: { ...member.look, members: undefined } } },
    { ...facts, member: { ...member, membership: { kind: 'wait', for: 'the learner' } as const } },
  ];
  for (const one of busy) assert.deepEqual([outcomeOf(one).againMs, outcomeOf(one).restMs], [500, 0]);
});

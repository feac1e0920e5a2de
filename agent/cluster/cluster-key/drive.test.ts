import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type DriverSituation, drive, type Rotation } from './rotation.ts';

const TRUST: Rotation = {
  ...{ id: 'ab', number: 1, phase: 'trust', startedAt: '' },
  ...{ oldFingerprint: 'old', newFingerprint: 'new' },
};
const ALL = ['a', 'b', 'c'];
const CALM: DriverSituation = {
  ...{ self: 'a', alive: ALL, voters: ALL, quorum: true, timersChange: false },
  acks: new Map([['a', { rotation: 'ab', phase: 'trust' }]]),
};

test('a driver that has lost sight of most voters waits for them, and does not go on alone', () => {
  assert.deepEqual(drive(TRUST, { ...CALM, alive: ['a', 'c'] }), { step: 'turn', node: 'c' });
  assert.partialDeepStrictEqual(drive(TRUST, { ...CALM, alive: ['a'] }), {
    step: 'wait',
    missing: ['b', 'c'],
  });
});

test('no voter gets a turn for the key while another has one for its timers', () => {
  assert.deepEqual(drive(TRUST, CALM), { step: 'turn', node: 'b' });
  assert.equal(drive(TRUST, { ...CALM, timersChange: true }).step, 'wait');
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { stateOf } from '../node-state.ts';
import { NO_GPUS } from './gpus.ts';
import { hasGrown, registrationOf } from './hardware.ts';

const MACHINE = { processors: 8, model: '', memory: 16_000, gpus: NO_GPUS };
const KNOWN = stateOf('NodeName=n1 CPUTot=8 RealMemory=15680 State=IDLE+DYNAMIC_NORM ');

test('a node reserves some memory, since another kernel may find less of it', () => {
  assert.equal(registrationOf(MACHINE), ' RealMemory=15680');
  assert.equal(hasGrown(MACHINE, KNOWN), false);
  assert.equal(hasGrown({ ...MACHINE, memory: 16_100 }, KNOWN), false);
});

test('SLURM learns of additional memory or processors', () => {
  assert.equal(hasGrown({ ...MACHINE, memory: 24_000 }, KNOWN), true);
  assert.equal(hasGrown({ ...MACHINE, processors: 16 }, KNOWN), true);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Participant } from './participant.ts';

test('a failed trial names what was missing before the shutdown', async () => {
  let journal = { version: 1, trial: { run: 'r', from: 'a', expected: [], keptRoles: false } };
  const pass = (build, unmet, isShuttingDown) => {
    const machine = {
      build,
      save: async (next) => {
        journal = next;
      },
      gate: async () => ({ unmet }),
      isArmed: async () => false,
      isShuttingDown: async () => isShuttingDown,
    };
    return new Participant(machine, journal).pass(undefined);
  };
  await pass('b', ['GPU 0'], false);
  await pass('b', ['SSH'], true);
  await pass('a');
  assert.equal(journal.failed.why, 'it returned to its old image: the new one lacked GPU 0');
});

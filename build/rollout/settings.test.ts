import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Outcome } from './each-machine.ts';
import { type Look, voterFor } from './settings.ts';

function look(id: string, place: string, quorum = true): Outcome<Look> {
  const members = ['a', 'b'].map((name) => ({ id: name, name, status: 'alive' }));
  const status = {
    state: 'ready',
    id,
    members,
    cluster: { uuid: 'u' },
    consensus: { place, quorum, voters: [] },
  };
  return { machine: { name: id, host: id, port: 22, labels: {} }, value: { status } };
}

test('a voter changes the cluster, unless it has no quorum or the inventory is a part', () => {
  const [worker, voter] = [look('a', 'client'), look('b', 'voter')];
  assert.equal(voterFor('u', [worker, voter]), voter.machine);
  assert.equal(voterFor('u', [{ machine: worker.machine, value: {} }, voter]), voter.machine);
  assert.equal(voterFor('u', [voter]), 'the inventory lacks a');
  assert.match(String(voterFor('u', [worker, look('b', 'voter', false)])), /voter with a quorum/);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DEFAULT_SETTINGS } from '../../base/config/settings.ts';
import { AgentError } from '../../base/errors.ts';
import { identityFromSeed } from '../../node/identity/identity.ts';
import { clusterSubkey } from '../../node/identity/keys.ts';
import type { Facts } from '../../node/status/facts.ts';
import type { Link, Member, Resources } from '../engine/resources.ts';
import { serfFiles } from './config.ts';
import { joinInput, nodeIn, wishFor } from './desired.ts';

const KEY = Buffer.alloc(32, 7);
const SERF = { rpcSecret: 'secret', files: serfFiles({ run: '/run', state: '/state' }), bind: undefined };
const CABLE: Link = {
  name: 'eth0',
  index: 2,
  mac: '52:54:00:00:00:01',
  multicast: true,
  addresses: [{ family: 'IPv4', address: '192.168.1.5', prefix: 24 }],
};

function viewOf(changes: Partial<Resources> = {}) {
  const identity = identityFromSeed(Buffer.alloc(32, 1), new Date(0));
  const facts = { identity, settings: { settings: DEFAULT_SETTINGS } } as unknown as Facts;
  const values: Partial<Resources> = { facts, clusterKey: { current: KEY }, links: [CABLE], ...changes };
  return { get: <K extends keyof Resources>(name: K): Resources[K] | undefined => values[name] };
}

function wishIn(changes: Partial<Resources>, running: boolean, told: string | undefined) {
  const view = viewOf(changes);
  return wishFor(nodeIn(view) ?? assert.fail(), view, { ...SERF, members: [], running, told }, 0);
}

test('a node without an identity, a key or settings has no wish', () => {
  assert.notEqual(nodeIn(viewOf()), undefined);
  const { facts } = { facts: viewOf().get('facts') ?? assert.fail() };
  const refused = new AgentError({ code: 'identity.corrupted', exit: 'refused', message: 'damaged' });
  for (const missing of [
    { clusterKey: undefined },
    { facts: { ...facts, identity: refused } },
    { facts: { ...facts, settings: { problems: [] } } },
  ]) {
    assert.equal(nodeIn(viewOf(missing as unknown as Partial<Resources>)), undefined);
  }
});

test('Serf gets the address of the cable, and the gossip keys of the cluster key', () => {
  const wish = wishIn({}, false, undefined);
  assert.ok('settings' in wish);
  assert.equal(wish.settings.advertise, '192.168.1.5');
  assert.deepEqual(wish.keys, [clusterSubkey(KEY, 'gossip')]);
  assert.deepEqual(joinInput(wish.settings, viewOf()).own, { addresses: ['192.168.1.5'], port: 7946 });
});

test('without a cable a running Serf keeps its address, and a stopped one waits', () => {
  const kept = wishIn({ links: [] }, true, '192.168.1.5');
  assert.ok('settings' in kept);
  assert.equal(kept.settings.advertise, '192.168.1.5');
  assert.equal(kept.warning?.code, 'gossip.no-address');
  const waits = wishIn({ links: [] }, false, '192.168.1.5');
  assert.ok('code' in waits);
  assert.equal(waits.code, 'gossip.no-address');
});

test('what a stopped Serf last knew of a former identity does not keep it from starting', () => {
  const members = [{ id: 'former', status: 'alive', address: '192.168.1.5' }] as Member[];
  const known = { ...SERF, members, running: false, told: '192.168.1.5' };
  assert.ok('settings' in wishFor(nodeIn(viewOf()) ?? assert.fail(), viewOf(), known, 0));
});

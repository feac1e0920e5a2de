import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DEFAULT_SETTINGS } from '../../base/config/settings.ts';
import { keyOfSecret } from '../../node/identity/core-secret.ts';
import { coreNodesOf } from './nodes.ts';

const IDS = ['a', 'b', 'c', 'd', 'e', 'f', 'g'];
const QUEUE = { name: 'slurm-controller', placement: 'holder', state: { folder: 'queue' } };
const PAGE = { name: 'page', placement: 'holder' };

/** With the voters a, b and c. @returns the other core nodes */
function core({
  own = {},
  labels = {},
  holders = {},
  dead = '',
  where = '',
  older = '',
  role = QUEUE,
  joining = [],
}) {
  const workloads = { ...DEFAULT_SETTINGS.workloads, [role.requires ?? role.name]: { enabled: true, where } };
  const resources = {
    clusterKey: { current: keyOfSecret(Buffer.alloc(32)) },
    facts: { settings: { settings: { ...DEFAULT_SETTINGS, workloads } } },
    consensus: { voters: ['a', 'b', 'c'], learners: [], joining },
    cards: IDS.map((id) => ({ card: { id, knowsCore: !older.includes(id) } })),
    gossip: { members: IDS.map((id) => ({ id, status: dead.includes(id) ? 'failed' : 'alive' })) },
    registry: {
      ...{ labels, nodes: IDS.map((id) => ({ id, labels: own[id] })) },
      holders: Object.entries(holders).map(([role, id]) => ({ role, id })),
    },
  };
  return coreNodesOf({ get: (name) => resources[name] }, [role])
    .join('')
    .replace('abc', '');
}

const BIG = Object.fromEntries([...'defg'].map((id) => [id, { big: '' }]));

test('the members of etcd are the core, also while a voter is dead', () => {
  assert.equal(core({}), '');
  assert.equal(core({ dead: 'a' }), '');
  assert.equal(core({ joining: ['f'] }), 'f');
});

test("an operator's label makes a core node, and a node's own label does not", () => {
  assert.equal(core({ own: { d: { core: 'yes' } }, labels: { e: { core: 'yes' } } }), 'e');
});

test('the holder of a state stays a core node unless it is barred', () => {
  assert.equal(core({ holders: { 'slurm-controller': 'g' } }), 'g');
  assert.equal(core({ holders: { 'slurm-controller': 'g' }, own: { g: { core: 'no' } } }), '');
  assert.equal(core({ holders: { page: 'g' }, role: PAGE }), '');
});

test('a role that fits no voter gets a holder and its copies among the living, allowed nodes', () => {
  const pinned = { own: BIG, where: 'big' };
  assert.equal(core(pinned), 'def');
  assert.equal(core({ ...pinned, dead: 'd' }), 'efg');
  assert.equal(core({ ...pinned, labels: { d: { core: 'no' } }, older: 'e' }), 'fg');
  assert.equal(core({ ...pinned, role: PAGE, holders: { page: 'f' } }), 'f');
});

test('a role that requires a workload gets a node where that one runs', () => {
  assert.equal(core({ own: BIG, where: 'big', role: { ...PAGE, requires: 'k3s-server' } }), 'd');
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { overviewSchema } from '../../interface/api/overview.ts';
import { overviewOf } from './compose.ts';

const NOW = new Date('2026-01-01T12:00:00Z');
const NOW_MS = 1_000_000;
const use = (used, total) => ({ used, total });
const VITALS = { cores: 8, load: 2.2, memoryBytes: use(1, 4), diskBytes: use(1, 10), uptimeSeconds: 9 };

/** Three voters; `nodes` changes the member, report or SLURM state of each. */
function overview({ nodes = {}, queueMs = NOW_MS, status = {}, ...rest } = {}) {
  const all = ['node10', 'node2', 'node1'].map((name) => ({ name, ...nodes[name] }));
  const members = all.map(({ name, member }) => ({
    ...{ id: `id-${name}`, name, status: 'alive', place: 'voter', leader: false, roles: [], labels: {} },
    ...{ since: '2026-01-01T11:00:00.000Z', ...member },
  }));
  const votersAlive = members.filter((it) => it.status === 'alive').length;
  const heard = all.map(({ name, report, silentMs }) => [
    `id-${name}`,
    {
      silentMs,
      report:
        report === null
          ? undefined
          : {
              atMs: NOW_MS - 2_000,
              value: { state: 'ready', image: 'a', conditions: [], vitals: VITALS, ...report },
            },
    },
  ]);
  const slurm = all.map(({ name, slurm }) => ({
    name,
    state: 'mixed',
    cores: use(3, 8),
    memoryBytes: use(0, 4),
    gpus: use(0, 0),
    ...slurm,
  }));
  return overviewSchema.parse(
    overviewOf({
      status: {
        name: 'node1',
        cluster: {},
        members,
        consensus: { quorum: votersAlive > 1, voters: members, votersAlive },
        ...status,
      },
      heard: new Map(heard),
      queue:
        queueMs === null
          ? undefined
          : { atMs: queueMs, value: { running: 0, pending: 0, waiting: [], nodes: slurm } },
      ...{ events: [], now: NOW, nowMs: NOW_MS, ...rest },
    }),
  );
}

const tiles = ({ nodes }) => nodes.map(({ name, health, state }) => `${name} ${health} ${state}`);
const summaries = ({ problems }) => problems.map(({ summary }) => summary);
const DEAD = { member: { status: 'failed' } };

test('a healthy cluster has no problem, and its nodes are in natural order', () => {
  const it = overview();
  assert.deepEqual(
    [it.problems, tiles(it)],
    [[], ['node1 good mixed', 'node2 good mixed', 'node10 good mixed']],
  );
  assert.deepEqual(it.capacity.cores, { free: 15, total: 24 });
});

test('a dead node is the first problem, with a fix that names it, and offers no cores', () => {
  const it = overview({
    nodes: {
      node2: { ...DEAD, report: { conditions: [{ code: 'x', state: 'failed', summary: 'old', fix: '' }] } },
    },
  });
  assert.deepEqual(
    it.problems.map(({ code }) => code),
    ['node.down', 'quorum.at-risk'],
  );
  assert.match(it.problems[0].fix, /evict node2$/);
  assert.equal(it.problems[0].since, '2026-01-01T11:00:00.000Z');
  assert.deepEqual([tiles(it)[1], it.capacity.cores], ['node2 down down', { free: 10, total: 24 }]);
});

test('the same condition on several nodes is one problem, since the first of them', () => {
  const report = (seconds) => ({
    report: {
      state: 'waiting',
      conditions: [{ code: 'home.silent', state: 'waiting', summary: 'no homes', fix: 'f', seconds }],
    },
  });
  const [problem, ...others] = overview({ nodes: { node1: report(58), node2: report(8) } }).problems;
  assert.deepEqual(
    [problem.severity, problem.nodes, problem.since, others],
    ['critical', ['node1', 'node2'], '2026-01-01T11:59:00.000Z', []],
  );
  assert.deepEqual(summaries(overview({ nodes: { node2: DEAD, node10: DEAD } })), ['2 nodes are down']);
});

test("SLURM's state of a node overrides the node's older word", () => {
  const report = {
    state: 'waiting',
    conditions: [{ code: 'slurm.node-drained', state: 'waiting', summary: 's', fix: 'f' }],
  };
  assert.deepEqual(overview({ nodes: { node2: { report } } }).problems, []);
  const it = overview({
    nodes: { node2: { report, slurm: { state: 'draining', reason: 'new disk', seconds: 60 } } },
  });
  assert.deepEqual(
    [summaries(it), tiles(it)[1]],
    [['SLURM starts no jobs on node2: new disk'], 'node2 warning draining'],
  );
  assert.equal(it.capacity.cores.free, 10);
});

test('nothing is free while the controller is away, and without SLURM the load counts', () => {
  const away = overview({ queueMs: NOW_MS - 120_000 });
  assert.deepEqual(
    [away.capacity.cores, away.queue.at],
    [{ free: 0, total: 24 }, '2026-01-01T11:58:00.000Z'],
  );
  assert.deepEqual(overview({ queueMs: null }).capacity.cores, { free: 18, total: 24 });
});

test('a machine whose agent stopped answering is silent, but not at the first missed answer', () => {
  assert.deepEqual(overview({ nodes: { node2: { silentMs: NOW_MS - 5_000 } } }).problems, []);
  assert.equal(
    tiles(overview({ nodes: { node2: { silentMs: NOW_MS - 30_000 } } }))[1],
    'node2 warning silent',
  );
});

test('the restart of an upgrade is no problem, and a stopped upgrade is one', () => {
  const upgrade = {
    state: 'running',
    build: 'b',
    back: false,
    skipped: [],
    draining: [],
    restarting: ['id-node2'],
  };
  const it = overview({ upgrade, nodes: { node2: DEAD, node10: { report: { image: 'b' } } } });
  assert.deepEqual(
    [it.problems, tiles(it)[1], it.upgrade.done, it.upgrade.total],
    [[], 'node2 warning restarting', 1, 3],
  );
  const stopped = overview({ upgrade: { ...upgrade, state: 'stopped', reason: 'node2', restarting: [] } });
  assert.deepEqual(summaries(stopped), ['the upgrade to b was stopped by node2']);
});

test("a filling disk is found without monitoring, and the monitoring's alerts mark their node", () => {
  const nodes = { node2: { report: { vitals: { ...VITALS, diskBytes: use(95, 100) } } } };
  assert.deepEqual(summaries(overview({ nodes })), ['the disk of node2 is over 90 % full']);
  const it = overview({
    nodes,
    alerts: [{ severity: 'critical', code: 'A', summary: 'hot', fix: '', nodes: ['node10'] }],
  });
  assert.deepEqual([summaries(it), tiles(it)[2], it.hasHistory], [['hot'], 'node10 warning mixed', true]);
});

test('a role without a holder is a problem once it has lasted', () => {
  const role = (hereSince) => ({ status: { roles: [{ role: 'jupyterhub', here: 'waiting', hereSince }] } });
  assert.deepEqual(summaries(overview(role('2026-01-01T11:59:50Z'))), []);
  assert.deepEqual(summaries(overview(role('2026-01-01T11:50:00Z'))), ['no node holds the role jupyterhub']);
});

test('a risk to the storage is a problem, and not a note as well', () => {
  const problem = { code: 'storage.disk-down', summary: 'a disk is down', fix: 'replace it' };
  const notes = [
    { topic: 'storage', text: 'at risk' },
    { topic: 'storage', text: 'a disk is down', problem },
  ];
  const it = overview({ status: { notes } });
  assert.deepEqual([summaries(it), it.notes[0]], [['a disk is down'], notes[0]]);
  assert.deepEqual(
    it.notes.map(({ topic }) => topic),
    ['storage', 'backup'],
  );
});

test('a node without a report does not count as rolled back', () => {
  const upgrade = { state: 'running', build: 'b', back: true, skipped: [], draining: [], restarting: [] };
  const nodes = { node2: { ...DEAD, report: null }, node10: { report: null, member: { image: 'packages' } } };
  const { done, total } = overview({ upgrade, nodes }).upgrade;
  assert.deepEqual([done, total], [1, 3]);
});

test('the fix of a problem of several nodes fits each of them', () => {
  const fixes = (fixOf) => {
    const report = (name) => ({
      report: { conditions: [{ code: 'x', state: 'waiting', summary: 'broken', fix: fixOf(name) }] },
    });
    const nodes = Object.fromEntries(['node1', 'node2', 'node10'].map((name) => [name, report(name)]));
    return overview({ nodes }).problems.map((it) => `${it.nodes}: ${it.fix}`);
  };
  assert.deepEqual(
    fixes((name) => `resume ${name}`),
    ['node1,node2,node10: resume NODE'],
  );
  assert.deepEqual(
    fixes(() => 'start node1'),
    ['node1,node2,node10: start node1'],
  );
  assert.deepEqual(
    fixes((name) => (name === 'node2' ? 'evict B' : 'evict A')),
    ['node1,node10: evict A', 'node2: evict B'],
  );
});

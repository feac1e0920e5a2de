import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type AgentStatus, areApart, freshIn, lacking, lackingPods, statusOrReason } from './agents.ts';

function agent(more: Partial<AgentStatus> = {}): AgentStatus {
  return {
    state: 'ready',
    cluster: { uuid: 'one' },
    consensus: { place: 'voter', quorum: true, voters: ['node1'] },
    members: ['node1', 'node2'].map((name) => ({ name, status: 'alive' })),
    ...more,
  };
}

const pair = (other: AgentStatus | string) =>
  lacking(
    new Map<string, AgentStatus | string>([
      ['node1', agent()],
      ['node2', other],
    ]),
  );

test('two ready nodes that see each other in one cluster are complete', () => {
  assert.equal(pair(agent()), undefined);
});

test('the report names what is missing and on which node', () => {
  assert.equal(pair('the agent is not running'), 'node2: the agent is not running');
  const conditions = [
    { state: 'degraded', summary: 'a clock is off' },
    { state: 'waiting', summary: 'waiting for machines: 1 of 2 seen' },
  ];
  assert.equal(
    pair(agent({ state: 'waiting', conditions })),
    'node2 is waiting: waiting for machines: 1 of 2 seen',
  );
  assert.equal(
    pair(agent({ consensus: { place: 'voter', quorum: false, voters: [] } })),
    'node2 has no quorum',
  );
  const dead = [
    { name: 'node1', status: 'alive' },
    { name: 'node2', status: 'failed' },
  ];
  assert.equal(pair(agent({ members: dead })), 'node2 sees 1 of 2 nodes');
  assert.equal(pair(agent({ cluster: { uuid: 'two' } })), 'the nodes are split into 2 clusters');
});

test('three nodes with one voter are incomplete', () => {
  const members = ['node1', 'node2', 'node3'].map((name) => ({ name, status: 'alive' }));
  const seen = (voters: string[]) =>
    lacking(
      new Map(
        members.map(({ name }) => [
          name,
          agent({ members, consensus: { place: 'client', quorum: true, voters } }),
        ]),
      ),
    );
  assert.equal(seen(['node1']), 'node1 sees 1 of 3 voters');
  assert.equal(seen(['node1', 'node2', 'node3']), undefined);
});

test('a cluster with pods waits until every node of Kubernetes is ready, and says for what', () => {
  const api = (ready: number) => [{ role: 'k3s-api', numbers: { nodes_ready: ready } }];
  const seen = (more: Partial<AgentStatus>) =>
    lackingPods(
      new Map([
        ['node1', agent()],
        ['node2', agent(more)],
      ]),
    );
  assert.equal(seen({ roles: api(2) }), undefined);
  assert.equal(seen({ roles: api(1) }), 'Kubernetes has 1 of 2 nodes ready');
  const workloads = [{ name: 'k3s-agent', state: 'waiting', reason: 'no server of Kubernetes answers yet' }];
  assert.equal(seen({ workloads }), 'node2: no server of Kubernetes answers yet');
});

test('only several nodes that see nobody else count as isolated', () => {
  const alone = (name: string) => agent({ members: [{ name, status: 'alive' }] });
  const apart = (...agents: (AgentStatus | string)[]) =>
    areApart(new Map(agents.map((each, index) => [`node${index}`, each])));
  assert.equal(apart(alone('node1'), alone('node2')), true);
  assert.equal(apart(alone('node1'), agent()), false);
  assert.equal(apart(alone('node1'), 'the agent is not running'), false);
  assert.equal(apart(alone('node1')), false);
});

test('an agent without a status gives its reason as text, not as JSON', () => {
  const error = JSON.stringify({ error: { code: 'agent.not-running', message: 'the agent is not running' } });
  assert.equal(statusOrReason(4, '', error), 'the agent is not running');
  assert.equal(statusOrReason(4, error, ''), 'the agent is not running');
  assert.equal(statusOrReason(126, '', 'no such container\nmore'), 'no such container');
  assert.equal(statusOrReason(1, '', ''), 'node-agent status failed with exit code 1');
  const status = { state: 'ready', members: [] };
  assert.deepEqual(statusOrReason(0, JSON.stringify(status), ''), status);
});

test('a written status is valid for ten seconds', () => {
  const status = { state: 'ready', members: [] };
  const written = `${JSON.stringify({ answerMs: 5_000, atMs: 60_000, status })}\n`;
  assert.deepEqual(freshIn(`${written}64.20 100.00\n`), status);
  assert.equal(freshIn(`${written}71.20 100.00\n`), undefined);
  assert.equal(freshIn('64.20 100.00\n'), undefined);
  assert.equal(freshIn(''), undefined);
});

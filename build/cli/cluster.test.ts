import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { AgentStatus } from '../docker/agents.ts';
import { removalAsText, statusAsText } from './cluster-view.ts';
import { runProgram } from './program.ts';

async function cluster(...args: string[]) {
  let stdout = '';
  let stderr = '';
  const code = await runProgram(['cluster', ...args], {
    stdout: (text) => {
      stdout += text;
    },
    stderr: (text) => {
      stderr += text;
    },
  });
  return { code, stdout, stderr };
}

test('--help names every command of the family, with examples', async () => {
  const { code, stdout } = await cluster('--help');
  assert.equal(code, 0);
  for (const command of [
    'up',
    'compose',
    'status',
    'test',
    'info',
    'logs',
    'shell',
    'exec',
    'stop',
    'start',
    'clean',
  ])
    assert.match(stdout, new RegExp(`^  ${command} `, 'm'));
  assert.match(stdout, /^ {2}npx clusteros-build cluster up /m);
});

test('invalid flags are refused before Docker is called', async () => {
  for (const [words, said] of [
    [['--nodes', '0'], /whole number above 0/],
    [['--nodes', '51'], /at most 50 nodes/],
    [['--name', 'No Name'], /invalid value for --name: "No Name"/],
    [['--subnet', '10.90.0.0'], /invalid value for --subnet/],
    [['--env', 'lower=1'], /expected NAME=value/],
  ] as const) {
    const { code, stderr } = await cluster('up', ...words);
    assert.equal(code, 2, words.join(' '));
    assert.match(stderr, said);
  }
});

test('the status has one line per node, with the reason if a node does not answer', () => {
  const agent: AgentStatus = {
    state: 'ready',
    mesh: { ready: true, address: '10.42.1.2' },
    consensus: { place: 'voter', quorum: true, leader: 'node1', voters: ['node1'] },
    members: [
      { name: 'node1', status: 'alive' },
      { name: 'node2', status: 'failed' },
    ],
  };
  const container = { image: 'clusteros:1.0.0', address: '10.90.0.10' };
  const nodes = [
    { ...container, name: 'node1', container: 'c-node1', state: 'running' },
    { ...container, name: 'node2', container: 'c-node2', state: 'exited' },
  ];
  const answers = new Map<string, AgentStatus | string>([
    ['node1', agent],
    ['node2', 'the container is exited'],
  ]);
  assert.deepEqual(statusAsText('c', nodes, answers).split('\n'), [
    'quick cluster c: 1 of 2 nodes running',
    '',
    'NODE   ADDRESS     MESH       STATE   PLACE                    LEADER  MEMBERS',
    'node1  10.90.0.10  10.42.1.2  ready   voter                    node1   1 of 2 alive',
    'node2  10.90.0.10  -          exited  the container is exited',
  ]);
});

test('the status shows a lost quorum, conditions and failed workloads', () => {
  const agent: AgentStatus = {
    state: 'waiting',
    consensus: { place: 'voter', quorum: false, leader: 'node2', voters: [] },
    members: [],
    conditions: [{ state: 'waiting', summary: 'no quorum' }],
    workloads: [{ name: 'slurmd', state: 'failed', reason: 'it exited' }],
  };
  const node = { image: 'x', address: '10.90.0.10', name: 'node1', container: 'c-node1', state: 'running' };
  assert.match(
    statusAsText('c', [node], new Map([['node1', agent]])),
    /node2, NO QUORUM.*\nnode1: no quorum\nnode1: slurmd failed: it exited$/,
  );
});

test('clean counts what it removed, by kind', () => {
  const volumes = ['volume c-node1.home', 'volume c-node2.home'];
  assert.equal(
    removalAsText(['node1', 'node2', ...volumes, 'network 4f2a']),
    'removed 2 nodes, 2 volumes and 1 network',
  );
  assert.equal(removalAsText(['network 4f2a']), 'removed 1 network');
});

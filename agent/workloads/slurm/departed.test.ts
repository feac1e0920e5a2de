import assert from 'node:assert/strict';
import { test } from 'node:test';
import { forgetNode, nodeLists, removeDeparted } from './departed.ts';

/** A queue with one job that wants node4, and nodes in these states. */
async function deletedOf(
  states: Readonly<Record<string, string>>,
  members: readonly string[],
  addresses: Readonly<Record<string, string>> = {},
  called: Readonly<Record<string, string>> = {},
) {
  const deleted: string[] = [];
  const ask = async (...argv: readonly string[]) => {
    const last = argv.at(-1) ?? '';
    if (argv[0] === 'squeue') return 'node4||\n||(null)\n';
    if (argv.includes('hostnames')) return `${last}\n`;
    if (argv.includes('delete')) deleted.push(last);
    if (argv.includes('state=drain')) deleted.push(`${argv[2]} drained`);
    const lineOf = (name: string) =>
      `NodeName=${name} State=${states[name]} Reason=left the cluster [root@2026-12-18T15:00:00]\n`;
    return last.split(',').map(lineOf).join('');
  };
  const known = Object.keys(states).map((name) => ({ name, address: addresses[name] ?? '' }));
  await removeDeparted(ask, known, new Set(members), new Map(Object.entries(called)));
  return deleted;
}

test('a node that left is removed from SLURM once it is down, unless a job names it', async () => {
  const states = {
    node1: 'IDLE',
    node2: 'DOWN+DRAIN',
    node3: 'DOWN',
    node4: 'DOWN',
    node5: 'IDLE',
    node6: 'IDLE+DRAIN',
  };
  assert.deepEqual(await deletedOf(states, ['node1', 'node2']), ['nodename=node3,node6']);
  assert.deepEqual(await deletedOf(states, Object.keys(states)), []);
});

test('the former name of a renamed node is removed, or gets no more jobs while one names it', async () => {
  const addresses = { node1: '10.42.0.1', node2: '10.42.0.2', node4: '10.42.0.4' };
  const states = { node1: 'IDLE', node2: 'IDLE', node4: 'MIXED' };
  const called = { '10.42.0.1': 'new', '10.42.0.2': 'node2', '10.42.0.4': 'newer' };
  const gone = ['nodename=node1', 'nodename=node4 drained'];
  assert.deepEqual(await deletedOf(states, ['new'], addresses, called), gone);
  // The names still belong to former identities of the machines.
  assert.deepEqual(await deletedOf(states, Object.keys(states), addresses, called), gone);
});

test('the nodes that jobs use, request or exclude are all listed', () => {
  assert.equal(nodeLists('node[1-2]|node1|\n|node1|node7\n(null)|(null)|\n'), 'node[1-2],node1,node7');
});

test('a node with other cards than SLURM knows is removed, unless a job names it', async () => {
  const ask = async (...argv: readonly string[]) => (argv[0] === 'squeue' ? 'node4||\n' : `${argv.at(-1)}\n`);
  assert.equal(await forgetNode(ask, 'node1'), true);
  assert.equal(await forgetNode(ask, 'node4'), false);
});

test('a rack that has left takes three commands', async () => {
  const rack = Array.from({ length: 40 }, (_, index) => ({ name: `node${index}`, address: '' }));
  const commands: string[] = [];
  const ask = async (...argv: readonly string[]) => {
    commands.push(argv.join(' '));
    return argv.includes('show') ? rack.map(({ name }) => `NodeName=${name} State=DOWN\n`).join('') : '';
  };
  await removeDeparted(ask, rack, new Set(), new Map());
  assert.deepEqual(
    [commands.length, commands[2]],
    [3, `scontrol delete nodename=${rack.map(({ name }) => name)}`],
  );
});

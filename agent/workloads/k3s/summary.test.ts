import assert from 'node:assert/strict';
import { test } from 'node:test';
import { podsIn } from './kube-answers.ts';
import { createLasting, summaryOf, troubleWith } from './summary.ts';

/** As k3s 1.34 answers with `includeObject=None`. */
const row = (name: string, status: string) => ({ cells: [name, '0/1', status, 3, '7m'], object: null });
const TABLE = {
  kind: 'Table',
  columnDefinitions: ['Name', 'Ready', 'Status', 'Restarts', 'Age'].map((name) => ({ name })),
  rows: [
    row('web-1', 'Running'),
    row('web-2', 'CrashLoopBackOff'),
    row('web-3', 'CrashLoopBackOff'),
    row('big', 'Pending'),
    row('job', 'Completed'),
    row('old', 'Terminating'),
  ],
};
const SERVER = { 'node-role.kubernetes.io/control-plane': 'true' };
const node = (name: string, isReady: boolean, labels = {}) => ({
  ...{ name, id: name, labels, isReady, isCordoned: false, isLeaving: false },
});

test('what does not run is in the summary with its reason, and in the numbers', () => {
  const nodes = [node('n1', true, SERVER), node('n2', false)];
  const pods = podsIn(JSON.stringify(TABLE));
  const seated = ['n1', 'n2'];
  const work = { nodes, seated, notReady: new Map([['n2', 'cni plugin not initialized']]), pods };
  const { summary, numbers } = summaryOf(work);
  assert.equal(
    summary,
    '1 of 2 nodes ready, 1 server; n2 is not ready: cni plugin not initialized; pods not running: 2 CrashLoopBackOff, 1 Pending',
  );
  assert.deepEqual(numbers, {
    nodes: 2,
    nodes_ready: 1,
    servers: 1,
    servers_ready: 1,
    pods: 4,
    pods_running: 1,
  });

  const many = new Map(Array.from({ length: 9 }, (_, at) => [`${at}`.repeat(63), 'x'.repeat(300)]));
  assert.ok(summaryOf({ ...work, notReady: many }).summary.length <= 200, 'the registry takes no longer one');
  const well = { nodes: ['n1', 'n2'].map((name) => node(name, true, SERVER)), notReady: new Map(), pods: [] };
  assert.equal(summaryOf({ ...well, seated }).summary, '2 of 2 nodes ready, 2 servers');
  assert.match(summaryOf({ ...well, seated: ['n1'] }).summary, /1 server$/, 'after a restore');
});

test('an operator hears of nodes and system pods that stay down, and of nothing else', () => {
  assert.deepEqual(troubleWith([], []), []);
  const found = troubleWith([['n2', 'disk full']], [{ name: 'coredns-7', status: 'ImagePullBackOff' }]);
  assert.deepEqual(
    found.map(({ code, evidence }) => [code, evidence]),
    [
      ['k3s.node-not-ready', 'n2: disk full'],
      ['k3s.system-pods', 'coredns-7: ImagePullBackOff'],
    ],
  );

  const lasting = createLasting();
  assert.deepEqual(lasting(['a'], 0), []);
  assert.deepEqual(lasting(['a', 'b'], 119_999), []);
  assert.deepEqual(lasting(['a', 'b'], 120_000), ['a']);
  assert.deepEqual(lasting(['b'], 130_000), []);
  assert.deepEqual(lasting(['a', 'b'], 240_000), ['b'], 'the first one came back in between');
});

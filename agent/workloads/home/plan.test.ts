import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readDocument } from '../../base/config/document.ts';
import { DEFAULT_SETTINGS } from '../../base/config/settings.ts';
import { type KnownNode, planHome, serverOf } from './plan.ts';

const { mount: NONE } = DEFAULT_SETTINGS.workloads.home;
const NODES: readonly KnownNode[] = [
  { id: 'a', name: 'n1', address: '10.42.0.1', labels: {} },
  { id: 'b', name: 'n2', address: '10.42.0.2', labels: { disk: 'hdd' } },
  { id: 'c', name: 'n3', address: undefined, labels: { disk: 'ssd' } },
];
const plan = (server: string, me = 'a', nodes = NODES) => planHome({ server, mount: NONE }, me, nodes, {});

test('one node serves the home directories, and the others mount them from its address', () => {
  assert.deepEqual(plan('n2', 'b'), { act: 'serve' });
  assert.deepEqual(plan('disk=hdd', 'b'), { act: 'serve' });
  for (const server of ['n2', 'disk=hdd']) {
    const found = plan(server);
    assert.equal(found.act, 'mount');
    assert.equal(found.mount.source, '10.42.0.2:/');
    assert.match(found.mount.options, /\bhard\b.*\bnosuid\b/);
  }
});

test('a node waits while the server is unknown, or one of several', () => {
  assert.match(String(Object.values(plan('n9'))), /no node matches n9/);
  assert.match(String(Object.values(plan('n3'))), /n3 has no mesh address/);
  const more = NODES.map((node) => ({ ...node, labels: { disk: 'hdd' } }));
  assert.match(
    String(Object.values(plan('disk=hdd', 'a', more))),
    /several nodes match disk=hdd: n1, n2, n3/,
  );
  assert.equal(plan('').act, 'none');
});

test('what the lab already has is mounted as it is described', () => {
  const mount = { source: 'nas:/export/home', type: 'nfs4', options: 'sec=sys' };
  assert.deepEqual(planHome({ server: '', mount }, 'a', NODES, {}), { act: 'mount', mount });
  assert.equal(serverOf(mount), 'nas');
  assert.equal(serverOf({ ...mount, source: '[fd00::1]:/home' }), 'fd00::1');
  assert.equal(serverOf({ ...mount, source: '//nas/home', type: 'cifs' }), undefined);
});

test('mistakes in the settings of home directories are found', () => {
  const wrong = [
    ['server: "disk != ssd"', /name of a node, or a label/],
    ['mount: { source: "nas:/a b" }', /without spaces/],
    ['quota: 20G', /a number of GiB/],
    ['quota: -1', /0 or more/],
    ['{ quota: 1, mount: { source: "nas:/home" } }', /set it on that server/],
    ['mount: { type: "nfs 4" }', /a file system type/],
    ['{ server: n1, mount: { source: "nas:/home" } }', /either server or mount/],
  ] as const;
  for (const [text, expectation] of wrong) {
    const { problems } = readDocument(
      'node.yaml',
      `workloads: { home: ${text.startsWith('{') ? text : `{ ${text} }`} }`,
    );
    assert.match(problems[0]?.expectation ?? '', expectation, text);
  }
});

import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import * as https from 'node:https';
import type { AddressInfo } from 'node:net';
import * as path from 'node:path';
import { test } from 'node:test';
import { authorityCertificate, authorityFrom } from '../../cluster/consensus/certificates/authority.ts';
import { mintLeaf } from '../../cluster/consensus/certificates/leaf.ts';
import { makeSandbox } from '../../testing/sandbox.ts';
import { createKube } from './kube.ts';
import { movablePods, nodesIn } from './kube-answers.ts';

test("Kubernetes' nodes are read from its table, each with its node id and state", () => {
  const row = (name: string, status: string, labels = {}) => ({
    cells: [name, status, 'control-plane', '17s', 'v1.34.3+k3s1'],
    object: { kind: 'PartialObjectMetadata', metadata: { name, labels } },
  });
  const columnDefinitions = ['Name', 'Status', 'Roles', 'Age', 'Version'].map((name) => ({ name }));
  const rows = [
    row('n1', 'Ready', { 'clusteros.io/id': 'a' }),
    row('n2', 'Ready,SchedulingDisabled'),
    row('n3', 'NotReady'),
  ];
  assert.deepEqual(nodesIn(JSON.stringify({ kind: 'Table', columnDefinitions, rows })), [
    {
      name: 'n1',
      id: 'a',
      labels: { 'clusteros.io/id': 'a' },
      isReady: true,
      isCordoned: false,
      isLeaving: false,
    },
    { name: 'n2', id: undefined, labels: {}, isReady: true, isCordoned: true, isLeaving: false },
    { name: 'n3', id: undefined, labels: {}, isReady: false, isCordoned: false, isLeaving: false },
  ]);
  assert.deepEqual(nodesIn(JSON.stringify({ columnDefinitions, rows: null })), []);
  assert.throws(() => nodesIn('<html>'), { code: 'k3s.no-answer' });
});

test('pods of a DaemonSet and of files stay on a node that leaves', () => {
  const pod = (name: string, more = {}) => ({ metadata: { name, namespace: 'lab', ...more } });
  const items = [
    pod('web', { ownerReferences: [{ kind: 'ReplicaSet', name: 'web' }] }),
    pod('agent', { ownerReferences: [{ kind: 'DaemonSet', name: 'agent' }] }),
    pod('static', { annotations: { 'kubernetes.io/config.mirror': 'x' } }),
    pod('old', { deletionTimestamp: '2026-12-20T15:00:00Z' }),
  ];
  assert.deepEqual(movablePods(JSON.stringify({ kind: 'PartialObjectMetadataList', items })), [
    { name: 'web', namespace: 'lab', owner: 'ReplicaSet', isEnding: false },
    { name: 'old', namespace: 'lab', owner: undefined, isEnding: true },
  ]);
  assert.throws(() => movablePods('{}'), { code: 'k3s.no-answer' });
});

test('one connection serves all requests, and a failure has the certificates read again', async (t) => {
  const data = makeSandbox(t).paths.state;
  const folder = path.join(data, 'server', 'tls');
  mkdirSync(folder, { recursive: true });
  let connections = 0;
  const server = https.createServer({ requestCert: true }, (_request, response) => void response.end('ok'));
  server.on('secureConnection', () => {
    connections += 1;
  });
  t.after(() => {
    server.close();
    server.closeAllConnections();
  });
  /** As k3s does when it begins. */
  const begin = (seed: number) => {
    const authority = authorityFrom(Buffer.alloc(32, seed));
    const ca = authorityCertificate(authority);
    const { certificate: cert, key } = mintLeaf(authority, { nodeId: 'n1', meshAddress: '10.42.0.1' });
    server.setSecureContext({ ca, cert, key });
    const written = { 'server-ca.crt': ca, 'client-admin.crt': cert, 'client-admin.key': key };
    for (const [name, text] of Object.entries(written)) writeFileSync(path.join(folder, name), text);
  };
  begin(1);
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const kube = createKube(data, `https://127.0.0.1:${(server.address() as AddressInfo).port}`);
  for (let round = 0; round < 3; round += 1) assert.equal(await kube.ready(), true);
  assert.equal(connections, 1);

  begin(2);
  server.closeAllConnections();
  assert.notEqual(await kube.ready(), true);
  assert.equal(await kube.ready(), true);
});

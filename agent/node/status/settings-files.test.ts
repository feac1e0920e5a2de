import assert from 'node:assert/strict';
import { test } from 'node:test';
import { explain } from '../../base/config/layers.ts';
import { NO_SETTINGS } from '../../base/records/settings.ts';
import { makeSandbox } from '../../testing/sandbox.ts';
import { readAllSettings } from './settings-files.ts';

/** As version 1 stores it. Never edit it. */
const COPY =
  '{"version":1,"kept":{"id":"a","number":2,"parent":1,"values":{"mail.port":3},"changed":["mail.port"],"at":"2026-01-01T00:00:00.000Z","by":"root@n1"},"tried":"b"}';

test('each source overrides those before it, and is named as the origin', async (t) => {
  const { paths, put } = makeSandbox(t);
  const shown = async (name: string, environment = {}) => {
    const { settings, sources } = await readAllSettings(paths, environment);
    assert.ok(settings.settings && sources);
    const row = explain(settings.settings, sources.layers).find(({ setting }) => setting === name);
    return [row?.origin, row?.value];
  };
  for (const [file, text, ...wanted] of [
    ['state/cluster-settings.json', COPY.slice(0, 50), 'default', 25],
    ['etc/node.yaml', 'mail: {port: 1}\nlabels: {disk: ssd}', 'file', 1],
    ['state/node.yaml', 'mail: {port: 2}', 'seed', 2],
    ['state/cluster-settings.json', COPY, 'cluster', 3],
    ['state/local-settings.yaml', 'version: 1\nmail: {port: 4}', 'local', 4],
  ] as const) {
    put(file, text);
    assert.deepEqual(await shown('mail.port'), wanted);
  }
  assert.deepEqual(await shown('mail.port', { CLUSTEROS_MAIL_PORT: '5' }), ['environment', 5]);
  put('state/inventory.yaml', 'version: 1\nlabels: {rack: r1}');
  assert.deepEqual(await shown('labels'), ['inventory', { disk: 'ssd', rack: 'r1' }]);
});

test('unknown, invalid and conflicting settings of the cluster are skipped one by one', async (t) => {
  const { paths, put } = makeSandbox(t);
  put('etc/node.yaml', 'metrics: {port: 8443}');
  const bad = { 'ceph.size': 3, 'expose.page': 8443, 'mail.port': 'auto', name: 'all' };
  const values = { ...bad, 'mail.relay': 'smtp', 'mail.from': 'a@example.org' };
  const { settings, sources } = await readAllSettings(paths, {}, { ...NO_SETTINGS, values });
  assert.deepEqual(settings.settings?.mail, { relay: 'smtp', port: 25, from: 'a@example.org' });
  assert.deepEqual(sources?.skipped.map(({ setting }) => setting).sort(), Object.keys(bad));
});

test('a file keeps the rest beside a key of a newer agent, but not beside a typing error', async (t) => {
  const { paths, put } = makeSandbox(t);
  put('etc/node.yaml', 'object_store: {size: 3}\nmesh: {mtu: 1300, keepalive: 5}');
  const { settings, sources } = await readAllSettings(paths, {});
  assert.equal(settings.settings?.mesh.mtu, 1300);
  assert.deepEqual(
    settings.problems?.map(({ setting }) => setting),
    ['object_store', 'mesh.keepalive'],
  );
  put('etc/node.yaml', 'mesh: {rnage: 10.1.0.0/16}');
  assert.equal((await readAllSettings(paths, {})).settings.settings, undefined);
  const revision = { ...NO_SETTINGS, values: { 'mesh.port': 5 } };
  const running = (await readAllSettings(paths, {}, revision, sources?.layers)).settings.settings;
  assert.deepEqual([running?.mesh.mtu, running?.mesh.port], [1300, 5]);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createMemoryEtcd } from '../../testing/memory-etcd.ts';
import { changeConfig, readConfig, undoConfig } from './config.ts';
import type { ConfigContext } from './config-change.ts';

test('concurrent changes add up, a stale edit is refused, and undo walks back', async () => {
  const context: ConfigContext = {
    ...{ etcd: createMemoryEtcd(), get: () => undefined, members: () => [] },
    ...{ self: () => 'a', now: () => new Date(0), askSettings: async () => new Map() },
  };
  const user = 'root';
  const set = (name: string, base?: string) =>
    changeConfig.handle(context, { set: [[name, '9']], base, user });
  const undo = (to?: number) => undoConfig.handle(context, { to, user });
  const names = async () => Object.keys((await readConfig.handle(context, undefined)).values);

  await Promise.all([set('mail.port'), set('shutdown.wait')]);
  assert.deepEqual(await names(), ['mail.port', 'shutdown.wait']);
  assert.equal((await set('mail.port')).revision, 2);
  await assert.rejects(set('roles.lease', 'none'), { code: 'config.conflict' });
  await undo();
  assert.deepEqual(await names(), ['mail.port']);
  await undo();
  assert.deepEqual(await names(), []);
  for (const to of [undefined, 99]) await assert.rejects(undo(to), { code: 'config.no-revision' });
  await undo(2);
  assert.deepEqual(await names(), ['mail.port', 'shutdown.wait']);
});

test('while a node restarts for an upgrade, only settings without a trial change', async () => {
  const upgrade = { value: JSON.stringify({ cluster: 'c', restarting: ['b'] }), revision: '1' };
  const seen = { registry: { nodes: [], kept: { upgrade } }, consensus: { genesis: { uuid: 'c' } } };
  const context = {
    ...{ etcd: createMemoryEtcd(), get: (name) => seen[name], members: () => [] },
    ...{ self: () => 'a', now: () => new Date(0), askSettings: async () => new Map() },
  };
  const set = (...pair) => changeConfig.handle(context, { set: [pair], user: 'root' });
  await assert.rejects(set('mesh.mtu', '1300'), { code: 'config.busy', message: /b is restarting/ });
  assert.equal((await set('shutdown.wait', '9')).revision, 1);
});

import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import * as path from 'node:path';
import { test } from 'node:test';
import { run } from '../host.ts';
import type { Machine } from './machine.ts';
import { sshConfig } from './ssh-config.ts';

test('ssh takes the inventory first, and then the configuration of the operator', async (t) => {
  const home = mkdtempSync(path.join(tmpdir(), 'ssh-config-test.'));
  t.after(() => rmSync(home, { recursive: true, force: true }));
  writeFileSync(
    path.join(home, 'own'),
    'Host n*\n  User own\n  Compression yes\n  StrictHostKeyChecking no\n',
  );
  const settingsOf = async (machine: Partial<Machine>, host: string) => {
    const text = sshConfig(
      { name: 'x', host: 'n1', port: 2222, labels: {}, ...machine },
      { knownHosts: '/k %h/known', homeFolder: home, workFolder: '/w' },
    );
    const file = path.join(home, 'config');
    writeFileSync(file, text.replace('.ssh/config', 'own'), { mode: 0o600 });
    const { stdout } = await run(['ssh', '-G', '-F', file, host]);
    return (name: string) => new RegExp(`^${name} (.*)$`, 'm').exec(stdout)?.[1];
  };
  const plain = await settingsOf({}, 'n1');
  assert.deepEqual(['user', 'port', 'compression'].map(plain), ['own', '2222', 'yes']);
  assert.deepEqual(['stricthostkeychecking', 'batchmode'].map(plain), ['accept-new', 'yes']);
  const behind = { user: 'ops', key: '/id', jump: 'me@gate:2200' };
  const far = await settingsOf(behind, 'n1');
  assert.deepEqual(['user', 'identityfile', 'proxyjump'].map(far), ['ops', '/id', 'me@gate:2200']);
  assert.equal(far('hostkeyalias'), 'n1:2222-through-gate');
  const gate = await settingsOf(behind, 'gate');
  assert.deepEqual(['identityfile', 'port', 'proxyjump'].map(gate), ['/id', '22', undefined]);
});

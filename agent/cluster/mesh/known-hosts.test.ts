import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { programs } from '../../base/host.ts';
import { makeSandbox } from '../../testing/sandbox.ts';
import { readHostKey } from '../discovery/host-key.ts';
import { renderKnownHosts } from './known-hosts.ts';

test('ssh finds the host key of a node by its name and its address', async (t) => {
  const { folder } = makeSandbox(t);
  await programs.runOk([
    'ssh-keygen',
    '-q',
    '-t',
    'ed25519',
    '-N',
    '',
    '-C',
    'a note',
    '-f',
    `${folder}/key`,
  ]);
  const key = await readHostKey(`${folder}/key.pub`);
  assert.ok(key);
  const known = `${folder}/known_hosts`;
  const alpha = { name: 'alpha', address: '10.42.1.2', key };
  writeFileSync(known, renderKnownHosts([{ name: 'beta', address: '10.42.1.3', key: undefined }, alpha]));
  const find = async (host: string) => (await programs.run(['ssh-keygen', '-F', host, '-f', known])).stdout;
  for (const host of ['alpha', 'alpha.clusteros.internal', '10.42.1.2']) {
    assert.ok((await find(host)).includes(key.split(' ')[1] ?? ''), host);
  }
  assert.equal(await find('beta'), '');
});

test('a file that is no host key is none', async (t) => {
  const { folder } = makeSandbox(t);
  writeFileSync(`${folder}/key.pub`, 'ssh-ed25519 AAAA\nother,10.42.1.3 ssh-ed25519 AAAA');
  assert.equal(await readHostKey(`${folder}/key.pub`), undefined);
  assert.equal(await readHostKey(`${folder}/none`), undefined);
});

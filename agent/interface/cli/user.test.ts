import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import type { AccountRequest } from '../../cluster/accounts/requests.ts';
import { viewOf } from '../../cluster/accounts/view.ts';
import { COMMANDS } from '../../program/commands.ts';
import { fakeOperations } from '../../testing/fake-operations.ts';
import { makeSandbox } from '../../testing/sandbox.ts';
import { SSH_KEY } from '../../testing/ssh-key.ts';
import type { Snapshot } from '../api/routes.ts';
import { serveApi } from '../api/server.ts';
import { createProgram } from './program.ts';

const ACCOUNTS = {
  users: [
    { name: 'anna', id: 20_000, keys: [SSH_KEY], groups: [27] },
    { name: 'ben', id: 20_001, keys: [], groups: [], disabled: true },
  ],
  groups: [],
};

/** An agent that only records its requests, and the command line before it. */
async function station(t: TestContext) {
  const { environment, paths, put } = makeSandbox(t);
  const wishes: AccountRequest[] = [];
  const operations = fakeOperations((name, wish: AccountRequest) =>
    name === 'GET /v1/accounts' ? viewOf(ACCOUNTS, false) : wishes.push(wish) && { done: 'changed' },
  );
  const listener = await serveApi(paths, () => ({}) as unknown as Snapshot, { operations });
  t.after(() => listener.close());
  let out = '';
  const program = createProgram(COMMANDS, {
    ...{ environment, paths },
    print: (_stream, text) => {
      out += text;
    },
  });
  const run = async (...argv: string[]) => {
    out = '';
    await program(['user', ...argv]);
    return out;
  };
  return { run, wishes, put };
}

test('user add sends the keys of a file, and the groups', async (t) => {
  const { run, wishes, put } = await station(t);
  assert.equal(
    await run('add', 'anna', '--ssh-key', put('anna.pub', `\n${SSH_KEY}\n`), '--admin'),
    'changed\n',
  );
  assert.deepEqual(wishes, [{ act: 'add', name: 'anna', keys: [SSH_KEY], groups: ['sudo'] }]);
});

test('a file without a public key is refused with its mistakes, and no secret of it is shown', async (t) => {
  const { run, wishes, put } = await station(t);
  const secret = put('id_ed25519', '-----BEGIN OPENSSH PRIVATE KEY-----\nc2VjcmV0\n');
  await assert.rejects(run('add', 'anna', '--ssh-key', secret), ({ code, message, evidence }) => {
    assert.equal(code, 'account.key-file');
    assert.match(evidence, /id_ed25519:1: this is a private key/);
    return !`${message}${evidence}`.includes('c2Vj');
  });
  await assert.rejects(run('key', 'add', 'anna', '/nowhere.pub'), /SSH key file \S+ not found/);
  assert.deepEqual(wishes, []);
});

test('lists show how an account can log in, and its groups', async (t) => {
  const { run } = await station(t);
  assert.match(await run('list'), /^anna +20000 +1 SSH key +sudo$[\s\S]*^ben +20001 +disabled +-$/m);
  assert.match(await run('show', 'anna'), /SSH key +SHA256:\S{43} anna@laptop/);
  assert.match(await run('group', 'list'), /^sudo +27 +anna$/m);
  await assert.rejects(run('show', 'eve'), { code: 'account.unknown' });
});

test('removing an account needs a yes; a group of commands lists what is below it', async (t) => {
  const { run, wishes } = await station(t);
  await assert.rejects(run('remove', 'anna'), { code: 'confirm.needed' });
  await run('remove', 'anna', '--yes');
  assert.deepEqual(wishes, [{ act: 'remove', name: 'anna' }]);
  await assert.rejects(run('key'), {
    message: 'missing subcommand; expected user key add, user key remove',
    fix: 'node-agent user key --help',
  });
  await assert.rejects(run('group', 'add'), { fix: 'node-agent user group add --help' });
});

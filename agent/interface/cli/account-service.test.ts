import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { createServer } from 'node:net';
import * as path from 'node:path';
import { test } from 'node:test';
import { createChangeLimit } from '../../cluster/accounts/own-account.ts';
import { hashPassword, saltOf } from '../../cluster/accounts/password.ts';
import { viewOf } from '../../cluster/accounts/view.ts';
import { fakeOperations } from '../../testing/fake-operations.ts';
import { makeSandbox } from '../../testing/sandbox.ts';
import { ask } from '../api/client.ts';
import { serveApi } from '../api/server.ts';
import { createAccountService } from './account-service.ts';

const [ANNA, BEN, HUB] = [20_000, 20_001, 879];

/** An agent that only records the changes. */
async function station(t, hash) {
  const sandbox = makeSandbox(t);
  const users = [
    { name: 'anna', id: ANNA, keys: [], groups: [] },
    { name: 'ben', id: BEN, keys: [], groups: [], disabled: true },
    { name: 'tester', id: process.getuid(), keys: [], groups: [] },
  ];
  const changes = [];
  const operations = fakeOperations((name, request) => {
    if (name === 'GET /v1/accounts') return viewOf({ users, groups: [] }, false);
    if (name === 'POST /v1/accounts/attempt') return { salt: hash && saltOf(hash) };
    return changes.push(request) && { done: 'changed' };
  });
  const listener = await serveApi(sandbox.paths, () => ({}), { operations });
  t.after(() => listener.close());
  const post = async (uid, request) => {
    const asked = { method: 'POST', path: '/v1/account', body: Buffer.from(JSON.stringify(request)) };
    const { body } = await createAccountService(sandbox, uid)(asked);
    return body.error?.code ?? body.done;
  };
  return { ...sandbox, post, changes };
}

test('people change only their own enabled account, and never its groups', async (t) => {
  const { post, changes } = await station(t);
  const shell = (name) => ({ act: 'set-shell', name, shell: '/bin/sh' });
  assert.equal(await post(ANNA, shell('ben')), 'agent.forbidden');
  assert.equal(await post(BEN, shell('ben')), 'account.disabled');
  for (const uid of [HUB, 4242]) assert.equal(await post(uid, shell('anna')), 'agent.forbidden');
  for (const request of [
    { act: 'join-group', group: 'sudo', names: ['anna'] },
    { act: 'login-link', name: 'anna', hours: 1 },
    { act: 'set-password', name: 'anna' },
    { act: 'add-keys', name: 'anna', keys: ['no key'] },
  ])
    assert.equal(await post(ANNA, request), 'api.bad-body', request.act);
  assert.equal(await post(ANNA, shell('anna')), 'changed');
  assert.deepEqual(changes, [shell('anna')]);
});

test('the agent gets both passwords only as hashes, from the owner or the hub', async (t) => {
  const hash = await hashPassword('first choice');
  const { post, changes } = await station(t, hash);
  const request = { act: 'set-password', name: 'anna', current: 'first choice', password: 'second choice' };
  assert.equal(await post(ANNA, { ...request, password: 'short' }), 'account.password');
  await post(ANNA, request);
  await post(HUB, { ...request, current: '' });
  assert.deepEqual(
    changes.map(({ replaces }) => replaces === hash),
    [true, false],
  );
  assert.doesNotMatch(JSON.stringify(changes), /choice|null/);
});

test('the service knows who asks from the kernel', async (t) => {
  const { paths, environment } = await station(t);
  const main = path.join(import.meta.dirname, '../../main.ts');
  const ended = Promise.withResolvers();
  // As systemd does with Accept=yes.
  const server = createServer({ pauseOnConnect: true }, (connection) => {
    const child = spawn(process.execPath, [main, 'account-service'], {
      env: environment,
      stdio: [connection],
    });
    child.on('exit', ended.resolve);
    connection.destroy();
  }).listen(paths.accountSocket);
  t.after(() => server.close());
  assert.equal((await ask(paths.accountSocket, '/v1/account', 60_000)).name, 'tester');
  assert.equal(await ended.promise, 0);
});

test('an account gets ten changes in a minute, whatever others do', () => {
  let nowMs = 0;
  const may = createChangeLimit(() => nowMs);
  assert.equal(Array.from({ length: 30 }, () => may('anna')).filter(Boolean).length, 10);
  assert.ok(may('ben'));
  nowMs = 60_000;
  assert.ok(may('anna'));
});

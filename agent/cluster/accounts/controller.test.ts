import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import * as path from 'node:path';
import { test } from 'node:test';
import { DEFAULT_SETTINGS } from '../../base/config/settings.ts';
import { makeSandbox } from '../../testing/sandbox.ts';
import type { Accounts } from '../registry/registry.ts';
import { createAccounts, forgetAccounts } from './controller.ts';
import { GROUP_TABLE } from './userdb.ts';

const ACCOUNTS: Accounts = {
  nextId: 20_003,
  users: [
    { name: 'anna', id: 20_000, keys: [], groups: [] },
    { name: 'ben', id: 20_001, keys: [], groups: [], disabled: true },
    { name: 'postgres', id: 20_002, keys: [], groups: [] },
  ],
  groups: [],
};

test('a node writes the accounts, and ends what closed accounts run', async (t) => {
  const { put, paths } = makeSandbox(t);
  const running = new Set([20_000, 20_500]);
  const ended: number[] = [];
  put('state/identity.json', '{}');
  const systemAccounts = [put('etc/passwd', 'postgres:x:110:110::/:/bin/sh\n')];
  const { controller, isOpen } = createAccounts(
    { ...paths, systemAccounts },
    {
      list: async () => [...running],
      end: async (id) => {
        ended.push(id);
        running.delete(id);
      },
    },
  );
  let accounts: Accounts | undefined;
  const pass = () =>
    controller.reconcile(
      {
        get: (name) =>
          (name === 'registry'
            ? accounts && { accounts }
            : { settings: { settings: DEFAULT_SETTINGS } }) as never,
        nudge: () => {},
      },
      AbortSignal.timeout(30_000),
    );

  await pass();
  assert.equal(existsSync(paths.userdb), false, 'nothing is known yet');
  assert.equal(await isOpen(20_001), true);
  accounts = ACCOUNTS;
  const { conditions } = await pass();
  assert.deepEqual(
    conditions?.map(({ code, summary }) => [code, /postgres/.test(summary)]),
    [['account.reserved', true]],
  );
  assert.ok(existsSync(path.join(paths.userdb, 'anna.user')));
  assert.deepEqual(await Promise.all([20_000, 20_001].map(isOpen)), [true, false]);
  assert.deepEqual(ended, []);

  running.add(20_001);
  assert.equal(await isOpen(20_001), true, 'it has a process');
  accounts = { ...ACCOUNTS, users: [] };
  await pass();
  assert.deepEqual(ended, [20_000, 20_001]);
  assert.equal(await isOpen(20_000), false);
  assert.equal(existsSync(path.join(paths.userdb, 'anna.user')), false);

  accounts = ACCOUNTS;
  await pass();
  await forgetAccounts(paths);
  assert.equal(existsSync(path.join(paths.userdb, 'anna.user')), false);
});

test('an account with the id of a local user is left out, and ends nothing of that user', async (t) => {
  const { put, paths } = makeSandbox(t);
  put('state/identity.json', '{}');
  const systemAccounts = [put('etc/passwd', 'local:x:20001:20001::/:/bin/sh\n')];
  const sessions = { list: async () => [20_001], end: () => assert.fail('it is the local user') };
  const { controller } = createAccounts({ ...paths, systemAccounts }, sessions);
  const known = { accounts: ACCOUNTS, settings: { settings: DEFAULT_SETTINGS } };
  const view = { get: () => known as never, nudge: () => {} };
  const { conditions } = await controller.reconcile(view, AbortSignal.timeout(30_000));
  assert.match(conditions?.[0]?.summary ?? '', /ben is missing on this node/);
  assert.equal(existsSync(path.join(paths.userdb, 'ben.user')), false);
});

test('an account gives neither keys nor groups to a user of that name whom an operator has recorded', async (t) => {
  const { put, paths, folder } = makeSandbox(t);
  put('state/identity.json', '{}');
  put('userdb/anna.user', '{"userName":"anna","uid":5001}');
  const userdb = path.join(folder, 'userdb');
  const sessions = { list: async () => [], end: async () => {} };
  const { controller } = createAccounts({ ...paths, userdb, systemAccounts: [] }, sessions);
  const users = [{ name: 'anna', id: 20_000, keys: ['ssh-ed25519 AAAA'], groups: [27] }];
  const known = { accounts: { ...ACCOUNTS, users }, settings: { settings: DEFAULT_SETTINGS } };
  const view = { get: () => known as never, nudge: () => {} };
  const { conditions } = await controller.reconcile(view, AbortSignal.timeout(30_000));
  assert.deepEqual(
    conditions?.map(({ code }) => code),
    ['account.reserved'],
  );
  assert.deepEqual(readdirSync(userdb).sort(), ['anna.user', GROUP_TABLE]);
  assert.doesNotMatch(readFileSync(path.join(userdb, GROUP_TABLE), 'utf8'), /anna/);
});

test('the sessions of a removed account with a chosen id end, but not those of a later local user', async (t) => {
  const { put, paths } = makeSandbox(t);
  put('state/identity.json', '{}');
  const running = new Set([3417, 3418]);
  const sessions = { list: async () => [...running], end: async (id) => void running.delete(id) };
  const start = () => createAccounts({ ...paths, systemAccounts: [] }, sessions);
  const pass = ({ controller }, users, revision) => {
    const known = { accounts: { ...ACCOUNTS, users, revision }, settings: { settings: DEFAULT_SETTINGS } };
    return controller.reconcile({ get: () => known, nudge: () => {} }, AbortSignal.timeout(30_000));
  };
  const first = start();
  await pass(first, [{ name: 'anna', id: 3417, keys: [], groups: [] }], '9');
  assert.deepEqual(['8', '9', '10'].map(first.hasWritten), [true, true, false]);
  assert.ok(readdirSync(paths.userdb).includes('3417.user'));
  await pass(start(), [], '10');
  assert.deepEqual([...running], [3418]);
  assert.deepEqual(readdirSync(paths.userdb), [GROUP_TABLE]);
  running.add(3417);
  await pass(start(), [], '10');
  assert.ok(running.has(3417));
});

test('a node confirms a new account after its home directory, and reports a missing one', async (t) => {
  const { put, paths } = makeSandbox(t);
  put('state/identity.json', '{}');
  const confirmed = [];
  let accounts = { ...ACCOUNTS, users: [], revision: '1' };
  const part = createAccounts(
    { ...paths, systemAccounts: [] },
    { list: async () => [], end: async () => {} },
    async () => {
      confirmed.push(part.hasWritten(accounts.revision));
      return confirmed.length > 1;
    },
  );
  const get = (name) => (name === 'registry' ? { accounts } : { settings: { settings: DEFAULT_SETTINGS } });
  const pass = async () => (await part.controller.reconcile({ get })).conditions.map(({ code }) => code);
  assert.deepEqual(await pass(), []);
  accounts = { ...ACCOUNTS, users: ACCOUNTS.users.slice(0, 1), revision: '2' };
  assert.deepEqual(await pass(), ['home.not-created']);
  accounts = { ...ACCOUNTS, revision: '3' };
  assert.deepEqual(await pass(), []);
  assert.deepEqual(confirmed, [false, false]);
});

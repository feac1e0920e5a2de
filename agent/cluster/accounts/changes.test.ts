import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { AgentError } from '../../base/errors.ts';
import { PREFIX } from '../../base/records/keys.ts';
import { createMemoryEtcd } from '../../testing/memory-etcd.ts';
import { makeSandbox } from '../../testing/sandbox.ts';
import { SSH_KEY } from '../../testing/ssh-key.ts';
import { registryOf } from '../registry/reduce.ts';
import { createAccountEditor } from './changes.ts';
import { carryAccounts, keepAccounts } from './kept-accounts.ts';
import { viewOfKey } from './keys.ts';
import { hashPassword } from './password.ts';
import type { AccountRequest } from './requests.ts';
import { viewOf } from './view.ts';

function station(t: TestContext, silent: readonly string[] = []) {
  const { put, paths } = makeSandbox(t);
  put('state/identity.json', '{}');
  const etcd = createMemoryEtcd();
  const loggedOut: number[] = [];
  const jobs: [string, number][] = [];
  const change = createAccountEditor({
    etcd,
    systemAccounts: [
      put('etc/passwd', 'root:x:0:0::/root:/bin/bash\nada:x:1000:1000::/home/ada:/bin/bash\n'),
    ],
    isShared: () => false,
    loginPage: () => 'https://lab.local/hub/login',
    logout: async (id) => {
      loggedOut.push(id);
      return silent;
    },
    changeJobsOf: async (id, act) => {
      if (silent.length > 0)
        throw new AgentError({ code: 'slurm.no-controller', exit: 'notDone', message: '' });
      jobs.push([act, id]);
      return act === 'release-jobs' ? 0 : 2;
    },
  });
  const accounts = async () => {
    const found = registryOf((await etcd.range(PREFIX, { prefix: true })).kvs).registry.accounts;
    return found ?? { nextId: 0, users: [], groups: [] };
  };
  const add = (name: string, more: Partial<AccountRequest> = {}) =>
    change({ act: 'add', name, keys: [], groups: [], ...more } as AccountRequest);
  const ids = async () => Object.fromEntries((await accounts()).users.map(({ name, id }) => [name, id]));
  return { etcd, state: paths.state, change, add, accounts, ids, loggedOut, jobs };
}

test('ids begin at 20000, and no other account or group gets one again', async (t) => {
  const { add, change, ids } = station(t);
  await Promise.all(['anna', 'ben', 'cleo'].map((name) => add(name)));
  assert.deepEqual(Object.values(await ids()).sort(), [20_000, 20_001, 20_002]);
  const last = Object.entries(await ids()).find(([, id]) => id === 20_002)?.[0] ?? '';
  await change({ act: 'remove', name: last });
  await change({ act: 'join-group', group: 'students', names: [] });
  await add(last);
  assert.equal((await ids())[last], 20_004);
});

test('names of the system, of its programs, and of other accounts are refused', async (t) => {
  const { add, change, etcd } = station(t);
  for (const name of ['root', 'ada', 'slurm', 'clusteros-etcd', 'systemd-network'])
    await assert.rejects(add(name), { code: 'account.reserved' }, name);
  for (const name of ['', 'Anna', '../x', '7up', 'a b', `a${'b'.repeat(31)}`, 'a\n'])
    await assert.rejects(add(name), { code: 'account.name' }, name);
  assert.deepEqual(etcd.keys(), []);
  await add('anna');
  await change({ act: 'join-group', group: 'students', names: ['anna'] });
  await assert.rejects(add('anna'), { code: 'account.exists' });
  await assert.rejects(add('students'), { code: 'account.exists' });
  await assert.rejects(add('ben', { groups: ['staff'] }), { code: 'account.no-group' });
});

test('a name that gives privileges on some systems is refused, except for an administrator', async (t) => {
  const { add, change, ids } = station(t);
  for (const name of ['admin', 'wheel', 'docker', 'lxd'])
    await assert.rejects(add(name), { code: 'account.reserved', fix: /--admin$/ }, name);
  for (const group of ['admin', 'wheel'])
    await assert.rejects(change({ act: 'join-group', group, names: [] }), { code: 'account.reserved' });
  await add('admin', { groups: ['sudo'] });
  await add('administrator');
  assert.deepEqual(Object.keys(await ids()), ['admin', 'administrator']);
});

test('a new group of an old name has none of the members of the old one', async (t) => {
  const { add, change, accounts } = station(t);
  await change({ act: 'join-group', group: 'lab', names: [] });
  await add('anna', { groups: ['lab', 'sudo'] });
  const groups = async () => viewOf(await accounts(), false).users[0]?.groups;
  assert.deepEqual(await groups(), ['sudo', 'lab']);
  await change({ act: 'leave-group', group: 'lab', names: [] });
  await change({ act: 'join-group', group: 'lab', names: [] });
  assert.deepEqual(await groups(), ['sudo']);
  await change({ act: 'leave-group', group: 'sudo', names: ['anna'] });
  assert.deepEqual(await groups(), []);
  await assert.rejects(change({ act: 'leave-group', group: 'sudo', names: [] }), {
    code: 'account.reserved',
  });
});

test('a key is added once, and removed by its comment or its fingerprint', async (t) => {
  const { add, change, accounts } = station(t);
  await add('anna', { keys: [SSH_KEY] });
  await change({ act: 'add-keys', name: 'anna', keys: [`no-pty ${SSH_KEY}`] });
  assert.deepEqual((await accounts()).users[0]?.keys, [`no-pty ${SSH_KEY}`]);
  await assert.rejects(change({ act: 'remove-key', name: 'anna', key: 'SHA256:x' }), {
    code: 'account.no-key',
  });
  const { fingerprint, comment } = viewOfKey(SSH_KEY);
  assert.match(fingerprint, /^SHA256:[\w+/]{43}$/);
  await change({ act: 'remove-key', name: 'anna', key: fingerprint.slice(0, 14) });
  await change({ act: 'add-keys', name: 'anna', keys: [SSH_KEY] });
  await change({ act: 'remove-key', name: 'anna', key: comment ?? '' });
  assert.deepEqual((await accounts()).users[0]?.keys, []);
});

test('disabling ends all sessions, and says which nodes have not confirmed it', async (t) => {
  const everywhere = station(t);
  await everywhere.add('anna');
  assert.deepEqual(await everywhere.change({ act: 'disable', name: 'anna' }), {
    done: 'anna is disabled; every node has ended its sessions, then its jobs, then its notebook',
    note: 'Waiting jobs that are held until the account is enabled: 2.',
  });
  assert.deepEqual(everywhere.loggedOut, [20_000]);
  await everywhere.change({ act: 'enable', name: 'anna' });
  assert.equal((await everywhere.accounts()).users[0]?.disabled, undefined);
  assert.deepEqual(everywhere.jobs, [
    ['hold-jobs', 20_000],
    ['release-jobs', 20_000],
  ]);

  const partly = station(t, ['n3']);
  await partly.add('anna');
  const { done, note } = await partly.change({ act: 'remove', name: 'anna' });
  assert.equal(done, 'removed the account anna');
  assert.match(note ?? '', /^Waiting jobs are not cancelled.*\nNot confirmed by n3[\s\S]*\/home\/anna stays/);
  await assert.rejects(partly.change({ act: 'disable', name: 'anna' }), { code: 'account.unknown' });
});

test('a recovery from older data repeats no id, and brings nobody back who had to go', async (t) => {
  const { add, change, accounts, ids, state, etcd } = station(t);
  for (const name of ['anna', 'ben', 'cleo']) await add(name);
  await change({ act: 'disable', name: 'ben' });
  const old = station(t);
  for (const name of ['anna', 'ben', 'cleo']) await old.add(name);
  await change({ act: 'remove', name: 'anna' });
  await add('dora');
  await keepAccounts(state, await accounts());
  assert.ok(etcd.keys().length > 0);

  assert.deepEqual(await carryAccounts(old.etcd, state), ['anna', 'ben']);
  await old.add('emil');
  assert.ok(((await old.ids()).emil ?? 0) > ((await ids()).dora ?? 0));
  assert.deepEqual(await carryAccounts(old.etcd, state), []);
});

test('a password becomes a yescrypt hash with a salt of its own', async () => {
  const [one, other] = await Promise.all([hashPassword('correct horse'), hashPassword('correct horse')]);
  assert.match(one, /^\$y\$j9T\$[./A-Za-z0-9]{22}\$[./A-Za-z0-9]{43}$/);
  assert.notEqual(one, other);
  await assert.rejects(hashPassword(''), { code: 'account.password' });
  await assert.rejects(hashPassword('x'.repeat(600)), { code: 'account.password' });
});

test('the cluster keeps only the digest of a login link, and none of a disabled account', async (t) => {
  const { add, change, accounts } = station(t);
  const link = () => change({ act: 'login-link', name: 'anna', hours: 2 });
  await assert.rejects(link(), { code: 'account.unknown' });
  await add('anna');
  const { done } = await link();
  assert.match(done, /^https:\/\/lab\.local\/hub\/login#anna:clusteros-link-[0-9a-f]{32}$/);
  assert.ok(!JSON.stringify(await accounts()).includes(done.slice(-32)));
  assert.ok(Math.abs(((await accounts()).users[0]?.link?.until ?? 0) - Date.now() / 1_000 - 7_200) < 60);
  await change({ act: 'disable', name: 'anna' });
  assert.equal((await accounts()).users[0]?.link, undefined);
  await assert.rejects(link(), { code: 'account.disabled' });
});

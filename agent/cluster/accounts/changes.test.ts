import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { AgentError } from '../../base/errors.ts';
import { PREFIX } from '../../base/records/keys.ts';
import { createMemoryEtcd } from '../../testing/memory-etcd.ts';
import { makeSandbox } from '../../testing/sandbox.ts';
import { SSH_KEY } from '../../testing/ssh-key.ts';
import { registryOf } from '../registry/reduce.ts';
import { createAccountEditor, importAccounts } from './changes.ts';
import { carryAccounts, keepAccounts } from './kept-accounts.ts';
import { viewOfKey } from './keys.ts';
import { hashPassword, hashWith, saltOf } from './password.ts';
import type { AccountRequest } from './requests.ts';
import { viewOf } from './view.ts';

function station(t: TestContext, silent: readonly string[] = [], outdated: readonly string[] = []) {
  const { put, paths } = makeSandbox(t);
  put('state/identity.json', '{}');
  const etcd = createMemoryEtcd();
  const loggedOut: number[] = [];
  const jobs: [string, number][] = [];
  const awaited: string[] = [];
  const deps = {
    etcd,
    systemAccounts: [
      put('etc/passwd', 'root:x:0:0::/root:/bin/bash\nada:x:1000:1000::/home/ada:/bin/bash\n'),
    ],
    isShared: () => false,
    loginPage: () => 'https://lab.local/hub/login',
    shells: async () => ['/bin/sh', '/bin/bash'],
    confirmations: {
      loggedOut: async (id) => (loggedOut.push(id) ? silent : []),
      written: async (revision) => (awaited.push(revision) ? silent : []),
      outdated: async () => outdated,
    },
    changeJobsOf: async (id, act) => {
      if (silent.length > 0)
        throw new AgentError({ code: 'slurm.no-controller', exit: 'notDone', message: '' });
      jobs.push([act, id]);
      return act === 'release-jobs' ? 0 : 2;
    },
  };
  const change = createAccountEditor(deps);
  const accounts = async () => {
    const found = registryOf((await etcd.range(PREFIX, { prefix: true })).kvs).registry.accounts;
    return found ?? { nextId: 0, users: [], groups: [] };
  };
  const add = (name: string, more: Partial<AccountRequest> = {}) =>
    change({ act: 'add', name, keys: [], groups: [], ...more } as AccountRequest);
  const ids = async () => Object.fromEntries((await accounts()).users.map(({ name, id }) => [name, id]));
  return { etcd, state: paths.state, change, add, accounts, ids, loggedOut, jobs, awaited, deps };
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
  for (const name of ['', 'Anna', '../x', '7up', 'a b', 'a.', '.a', 'a:b', `a${'b'.repeat(31)}`, 'a\n'])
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
  for (const key of ['SHA256:x', 'SHA256:'])
    await assert.rejects(change({ act: 'remove-key', name: 'anna', key }), { code: 'account.no-key' });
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
  await keepAccounts(state, await accounts(), '{"chosen":"volume"}');
  assert.ok(etcd.keys().length > 0);

  assert.deepEqual(await carryAccounts(old.etcd, state), ['anna', 'ben']);
  assert.equal((await old.etcd.range('/clusteros/v1/kept/home')).kvs[0].value, '{"chosen":"volume"}');
  await old.add('emil');
  assert.ok(((await old.ids()).emil ?? 0) > ((await ids()).dora ?? 0));
  assert.deepEqual(await carryAccounts(old.etcd, state), []);
});

test('a password becomes a yescrypt hash with a salt of its own', async () => {
  const [one, other] = await Promise.all([hashPassword('correct horse'), hashPassword('correct horse')]);
  assert.match(one, /^\$y\$j9T\$[./A-Za-z0-9]{22}\$[./A-Za-z0-9]{43}$/);
  assert.notEqual(one, other);
  assert.equal(await hashWith(saltOf(one), 'correct horse'), one);
  for (const password of ['', 'seven 7', 'äöüäöüä', 'a line\nand another'])
    await assert.rejects(hashPassword(password), { code: 'account.password' }, password);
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

test('each change waits for the nodes to write it, and names those that are late', async (t) => {
  const { add, change, accounts, awaited } = station(t);
  await add('first.last');
  for (const request of [
    { act: 'add-keys', name: 'first.last', keys: [SSH_KEY] },
    { act: 'set-password', name: 'first.last' },
    { act: 'set-shell', name: 'first.last', shell: '/bin/sh' },
    { act: 'login-link', name: 'first.last', hours: 1 },
    { act: 'join-group', group: 'lab', names: ['first.last'] },
    { act: 'leave-group', group: 'lab', names: [] },
    { act: 'enable', name: 'first.last' },
  ]) {
    const before = awaited.at(-1);
    await change(request);
    assert.equal(awaited.at(-1), (await accounts()).revision, request.act);
    assert.notEqual(awaited.at(-1), before, request.act);
  }
  const late = station(t, ['n3']);
  assert.match((await late.add('anna')).note, /\nNot confirmed by n3/);
  assert.equal((await late.change({ act: 'login-link', name: 'anna', hours: 1 })).note, undefined);
});

test('chosen ids are kept, and the next free id passes over them', async (t) => {
  const { add, change, accounts, ids } = station(t);
  await add('anna', { uid: 3417, gid: 100 });
  await add('ben', { uid: 20_000, gid: 20_002 });
  await add('cleo', { uid: 1_234_567_890 });
  await change({ act: 'remove', name: 'ben' });
  for (const name of ['dan', 'eva']) await add(name);
  assert.deepEqual(await ids(), { anna: 3417, cleo: 1_234_567_890, dan: 20_001, eva: 20_003 });
  assert.deepEqual(
    viewOf(await accounts(), false).users.map(({ gid }) => gid),
    [100, 1_234_567_890, 20_001, 20_003],
  );
  await add('ben', { uid: 20_000 });
});

test('an id of the system or of somebody else is refused', async (t) => {
  const { add, change, ids } = station(t);
  await change({ act: 'join-group', group: 'lab', names: [], gid: 3000 });
  await add('anna', { uid: 3417, gid: 3000 });
  for (const uid of [0, -1, 100, 999, 1000, 3000, 3417, 60_000, 65_534, 2 ** 31])
    await assert.rejects(add('ben', { uid }), { code: 'account.id' }, String(uid));
  for (const gid of [0, 27, 877, 1000, 65_534])
    await assert.rejects(add('ben', { gid }), { code: 'account.id' }, String(gid));
  await add('ben');
  for (const [group, gid] of [
    ['staff', 3000],
    ['staff', 20_000],
    ['staff', 100],
    ['lab', 3001],
  ])
    await assert.rejects(change({ act: 'join-group', group, names: [], gid }), { code: 'account.id' });
  const both = await Promise.allSettled(['cleo', 'dan'].map((name) => add(name, { uid: 5000 })));
  assert.deepEqual(both.map(({ status }) => status).sort(), ['fulfilled', 'rejected']);
  assert.equal(Object.keys(await ids()).length, 3);
});

test('a primary group lists its accounts, and stays while it has one', async (t) => {
  const { add, change, accounts } = station(t);
  await change({ act: 'join-group', group: 'lab', names: [], gid: 3000 });
  await add('anna', { gid: 3000 });
  assert.deepEqual(viewOf(await accounts(), false).groups.at(-1).members, ['anna']);
  for (const names of [[], ['anna']])
    await assert.rejects(change({ act: 'leave-group', group: 'lab', names }), {
      code: 'account.primary-group',
    });
});

test('a group with the id of a removed one has none of its members', async (t) => {
  const { add, change, accounts } = station(t);
  await change({ act: 'join-group', group: 'lab', names: [], gid: 3000 });
  await add('anna', { groups: ['lab'] });
  await change({ act: 'leave-group', group: 'lab', names: [] });
  await change({ act: 'join-group', group: 'staff', names: [], gid: 3000 });
  assert.deepEqual(viewOf(await accounts(), false).users[0].groups, []);
});

test('what an older agent would misread is refused while one runs', async (t) => {
  const { add } = station(t, [], ['n2']);
  for (const [name, more] of [['first.last'], ['anna', { uid: 3417 }], ['anna', { gid: 100 }]])
    await assert.rejects(add(name, more), { code: 'account.old-agent', message: /on n2 / });
  await add('anna');
});

test('a recovery brings no account with a chosen id back that had to go', async (t) => {
  const [now, old] = [station(t), station(t)];
  for (const { add } of [now, old])
    for (const [name, uid] of [
      ['anna', 3417],
      ['ben', 70_000],
      ['cleo', 3418],
    ])
      await add(name, { uid });
  await keepAccounts(now.state, await now.accounts());
  for (const name of ['anna', 'ben']) await now.change({ act: 'remove', name });
  await keepAccounts(now.state, await now.accounts());
  assert.deepEqual(await carryAccounts(old.etcd, now.state), ['anna', 'ben']);
});

test('a new password and disabling end the logins; a wrong current password changes nothing', async (t) => {
  const { add, change, accounts } = station(t);
  const [one, other] = await Promise.all(['first choice', 'second choice'].map(hashPassword));
  const set = (password, replaces) => change({ act: 'set-password', name: 'anna', password, replaces });
  await add('anna');
  await set(one, null);
  for (const replaces of [null, other])
    await assert.rejects(set(other, replaces), { code: 'account.wrong-password' });
  await set(other, one);
  for (const act of ['disable', 'enable']) await change({ act, name: 'anna' });
  const [{ password, logouts }] = (await accounts()).users;
  assert.deepEqual([password, logouts], [other, 3]);
});

test('a shell must be one of /etc/shells', async (t) => {
  const { add, change } = station(t);
  await add('anna');
  for (const shell of ['sh', '/usr/bin/python3', '/bin/sh\nroot::0:0::/:/bin/sh'])
    await assert.rejects(change({ act: 'set-shell', name: 'anna', shell }), { code: 'account.shell' });
});

test('an import can be repeated: accounts that exist only join its groups', async (t) => {
  const { add, accounts, deps } = station(t);
  await add('anna', { keys: [SSH_KEY] });
  const list = [
    { name: 'anna', keys: [], groups: ['class'] },
    { name: 'ben', keys: [], groups: ['class'], linkHours: 1 },
  ];
  for (let round = 0; round < 2; round += 1) {
    const [anna, ben] = (await importAccounts(deps, { accounts: list })).accounts;
    assert.deepEqual([anna, ben.id], [{ name: 'anna', id: 20_000 }, 20_002]);
    assert.match(ben.link, /#ben:clusteros-link-/);
  }
  const { users } = viewOf(await accounts(), false);
  assert.deepEqual(
    users.map(({ groups, keys }) => [groups, keys.length]),
    [
      [['class'], 1],
      [['class'], 0],
    ],
  );
});

test('an account with the name and id of a removed one repeats none of its logout counts', async (t) => {
  const { add, change, accounts } = station(t);
  const counts = [];
  for (let round = 0; round < 3; round += 1) {
    await add('anna', { uid: 3417 });
    for (const act of ['disable', 'remove']) {
      counts.push((await accounts()).users[0].logouts ?? 0);
      await change({ act, name: 'anna' });
    }
  }
  assert.equal(new Set(counts).size, 6, counts.join());
});

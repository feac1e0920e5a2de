import assert from 'node:assert/strict';
import { chmodSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import * as path from 'node:path';
import { test } from 'node:test';
import type { SmallFile } from '../../base/host/small-files.ts';
import { smallFiles } from '../../base/host.ts';
import { makeSandbox } from '../../testing/sandbox.ts';
import type { Accounts } from '../registry/registry.ts';
import { GROUP_INDEX, GROUP_TABLE, planRecords, recordsOf, USER_TABLE } from './userdb.ts';

const HASH = '$y$j9T$abcdefghijklmnopqrstu.$7uryFExhLbAhrpK1WytVzeNObCUVaK3VoKccP3fJEIB';
const ACCOUNTS: Accounts = {
  nextId: 20_010,
  users: [
    {
      name: 'anna',
      id: 20_000,
      keys: ['ssh-ed25519 AAAA anna'],
      password: HASH,
      groups: [27, 20_002, 20_009],
    },
    { name: 'ben', id: 20_001, keys: ['ssh-ed25519 AAAA ben'], password: HASH, disabled: true, groups: [] },
  ],
  groups: [{ name: 'students', id: 20_002 }],
};
const NONE = new Set<string>();

function fieldsOf(files: ReadonlyMap<string, SmallFile>, name: string): Record<string, unknown> {
  const file = files.get(name);
  assert.ok(file !== undefined && 'text' in file, name);
  return JSON.parse(file.text);
}

test('an account is a record, its secrets a second one that only root may read', () => {
  const files = recordsOf(ACCOUNTS, NONE, { isShared: false });
  const { service, ...user } = fieldsOf(files, 'anna.user');
  assert.equal(service, 'org.clusteros.node-agent');
  assert.deepEqual(user, {
    ...{ userName: 'anna', uid: 20_000, gid: 20_000, disposition: 'regular' },
    ...{ homeDirectory: '/home/anna', shell: '/bin/bash' },
  });
  const secrets = { hashedPassword: [HASH], sshAuthorizedKeys: ['ssh-ed25519 AAAA anna'] };
  assert.deepEqual(fieldsOf(files, 'anna.user-privileged').privileged, secrets);
  for (const [name, file] of files) {
    if ('text' in file) assert.equal(file.mode, name.endsWith('-privileged') ? 0o600 : 0o644, name);
  }
  assert.deepEqual(files.get('20000.user'), { target: 'anna.user' });
});

test('memberships name groups that exist, and a disabled account has neither key nor password', () => {
  const files = recordsOf(ACCOUNTS, NONE, { isShared: false });
  assert.deepEqual(
    [...files.keys()].filter((name) => name.endsWith('.membership')),
    ['anna:sudo.membership', 'anna:students.membership'],
  );
  assert.equal(fieldsOf(files, 'ben.user').locked, true);
  assert.deepEqual(fieldsOf(files, 'ben.user-privileged').privileged, {});
  assert.deepEqual(
    [...files].filter(([name]) => name.endsWith('.ssh-keys')),
    [['anna.ssh-keys', { text: '# org.clusteros.node-agent\nssh-ed25519 AAAA anna\n', mode: 0o644 }]],
  );
});

test('the table of groups has the same groups and members as the records', () => {
  assert.deepEqual(recordsOf(ACCOUNTS, new Set(['ben']), { isShared: false }).get(GROUP_TABLE), {
    text: '# org.clusteros.node-agent\nanna:x:20000:\nsudo:x:27:anna\nk3s-admin:x:877:\nstudents:x:20002:anna\n',
    mode: 0o644,
  });
});

test('the index leads to the line of each group, and is never beside another table', () => {
  const host = { isShared: false, hasTable: true };
  const files = recordsOf(ACCOUNTS, NONE, host);
  const [table, index] = [files.get(GROUP_TABLE), files.get(GROUP_INDEX)];
  assert.ok(table && 'text' in table && index && 'text' in index);
  assert.match(index.text, /^(.{31}\n)+$/);
  assert.deepEqual(
    [...index.text.matchAll(/^(\d+)\0(\d+)\0/gm)].map(
      ([, id, at]) => `${id} ${table.text.slice(Number(at)).split(':')[0]}`,
    ),
    ['20000 anna', '20001 ben', '20002 students', '27 sudo', '877 k3s-admin'],
  );
  assert.deepEqual(planRecords(files, files), { written: new Map(), removed: [] });

  // The last line gets longer: no place in the index changes.
  const users = ACCOUNTS.users.map((user) => ({ ...user, groups: [...user.groups, 20_002] }));
  const { written, removed } = planRecords(recordsOf({ ...ACCOUNTS, users }, NONE, host), files);
  assert.deepEqual(removed, [GROUP_INDEX]);
  assert.deepEqual([...written.keys()].slice(0, 2), [GROUP_TABLE, GROUP_INDEX]);
});

test('with the table of users, no links of ids make the system list an account twice', () => {
  const files = recordsOf(ACCOUNTS, new Set(['ben']), { isShared: true, hasTable: true });
  assert.deepEqual(files.get(USER_TABLE), {
    text: '# org.clusteros.node-agent\nanna:x:20000:20000:anna:/home/shared/anna:/bin/bash\n',
    mode: 0o644,
  });
  assert.deepEqual([files.has('anna.user'), files.has('20000.user')], [true, false]);
});

test('an account or group that the system of a node has itself is left out there', () => {
  const files = recordsOf(ACCOUNTS, new Set(['anna', 'students']), { isShared: false });
  assert.deepEqual([...files.keys()].sort(), [
    ...['20001.group', '20001.user', '20001.user-privileged'],
    ...['ben.group', 'ben.user', 'ben.user-privileged', GROUP_TABLE],
  ]);
});

test('files of others in the folder stay, also where an account has their name', async (t) => {
  const { folder, put } = makeSandbox(t);
  const userdb = path.join(folder, 'userdb');
  put('userdb/zoe.user', '{"userName":"zoe","uid":5000}');
  put('userdb/zoe:docker.membership', '');
  put('userdb/ben.user', '{"userName":"ben","uid":5001}');
  const apply = async (accounts: Accounts) => {
    const found = await smallFiles.readAll(userdb, 32_768);
    const { written, removed } = planRecords(recordsOf(accounts, NONE, { isShared: false }), found);
    await smallFiles.change(userdb, written, removed);
    return written.size + removed.length;
  };
  await apply(ACCOUNTS);
  assert.match(readFileSync(path.join(userdb, 'ben.user'), 'utf8'), /5001/);
  assert.match(readFileSync(path.join(userdb, '20000.user'), 'utf8'), /anna/);
  assert.equal(statSync(path.join(userdb, 'anna.user-privileged')).mode & 0o777, 0o600);
  assert.equal(await apply(ACCOUNTS), 0);

  chmodSync(path.join(userdb, 'anna.user-privileged'), 0o644);
  writeFileSync(path.join(userdb, 'anna.user'), '');
  put('userdb/anna:k3s-admin.membership', '');
  put('userdb/anna:docker.membership', '');
  assert.equal(await apply(ACCOUNTS), 3, 'the empty files of a power cut are written again, or removed');

  await apply({ nextId: 20_010, users: [], groups: [] });
  assert.deepEqual(readdirSync(userdb).sort(), [
    'anna:docker.membership',
    'ben.user',
    GROUP_TABLE,
    'zoe.user',
    'zoe:docker.membership',
  ]);
});

test('a thousand accounts take little processor time', async (t) => {
  const { folder } = makeSandbox(t);
  const userdb = path.join(folder, 'userdb');
  mkdirSync(userdb);
  const users = Array.from({ length: 1_000 }, (_, index) => ({
    ...{ name: `student${index}`, id: 20_010 + index, groups: [20_002] },
    keys: [`ssh-ed25519 ${'A'.repeat(68)} student${index}`],
  }));
  const before = process.cpuUsage();
  const found = await smallFiles.readAll(userdb, 32_768);
  const { written, removed } = planRecords(
    recordsOf({ ...ACCOUNTS, users }, NONE, { isShared: true }),
    found,
  );
  await smallFiles.change(userdb, written, removed);
  const { user, system } = process.cpuUsage(before);
  t.diagnostic(`${written.size} files, ${Math.round((user + system) / 1_000)} ms`);
  assert.equal(readdirSync(userdb).length, 8_003);
  // Less than one on an idle machine.
  assert.ok(user + system < 5_000_000, `${user + system} us`);
});

test('a primary group has the name of its group, or else of its first account', () => {
  const users = Object.entries({ anna: 100, ben: 3000, cleo: 4000, dan: 4000, eva: 1000 }).map(
    ([name, gid], at) => ({
      ...{ name, id: 3417 + at, gid, keys: [], groups: [] },
    }),
  );
  const accounts = { nextId: 20_000, users, groups: [{ name: 'lab', id: 3000 }] };
  const files = recordsOf(accounts, new Set(['100', '1000']), { isShared: false, hasTable: true });
  const lines = (name) =>
    files
      .get(name)
      .text.split('\n')
      .slice(1, -1)
      .map((line) => line.split(':', 4).join(':'));
  assert.deepEqual(lines('clusteros.user-table'), [
    'anna:x:3417:100',
    'ben:x:3418:3000',
    'cleo:x:3419:4000',
    'dan:x:3420:4000',
  ]);
  assert.deepEqual(lines('clusteros.group-table'), [
    'cleo:x:4000:',
    'sudo:x:27:',
    'k3s-admin:x:877:',
    'lab:x:3000:',
  ]);
});

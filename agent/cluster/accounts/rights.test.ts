import assert from 'node:assert/strict';
import * as path from 'node:path';
import { test } from 'node:test';
import { makeSandbox } from '../../testing/sandbox.ts';
import type { Account } from '../registry/registry.ts';
import { rootGroupsIn } from './rights.ts';
import { GROUP_TABLE, recordsOf } from './userdb.ts';

const account = (name: string, id: number, groups: number[] = []): Account => ({
  name,
  id,
  keys: [],
  groups,
});

/** The lines of the cluster's groups on a node, and the names of its files. */
function onNode(users: Account[], groups: { name: string; id: number }[], rootGroups: string[]) {
  const records = recordsOf({ nextId: 20_010, users, groups }, new Set(), { isShared: false, rootGroups });
  const table = records.get(GROUP_TABLE);
  assert.ok(table !== undefined && 'text' in table);
  return {
    lines: table.text.split('\n').filter((line) => /:2\d{4}:/.test(line)),
    files: [...records.keys()],
  };
}

test("Ubuntu's sudoers serves admin; a comment, another group and a missing file do not", async (t) => {
  const { put } = makeSandbox(t);
  const of = (text: string) => rootGroupsIn(path.dirname(put('etc/sudoers', text)));
  assert.deepEqual(await of('%admin ALL=(ALL) ALL\n%sudo\tALL=(ALL:ALL) ALL\n'), ['admin']);
  assert.deepEqual(await of('# %wheel ALL=(ALL) ALL\n%admins ALL=(ALL) ALL\n'), []);
  assert.deepEqual(await rootGroupsIn('/nowhere'), []);
  assert.deepEqual(await of('#'.repeat(2 ** 21)), ['admin', 'wheel'], 'too large to tell');
});

test('a stored account admin logs in everywhere, and its group gives it no root', () => {
  const { lines, files } = onNode([account('admin', 20_000)], [], ['admin']);
  assert.deepEqual(lines, ['clusteros-admin:x:20000:']);
  assert.ok(files.includes('admin.user') && !files.includes('admin.group'));
  assert.deepEqual(onNode([account('admin', 20_000)], [], []).lines, ['admin:x:20000:']);
  assert.deepEqual(onNode([account('admin', 20_000, [27])], [], ['admin']).lines, ['admin:x:20000:']);
});

test('a stored group admin keeps its id and members, and gives them no root', () => {
  const { lines, files } = onNode(
    [account('ben', 20_001, [20_000])],
    [{ name: 'admin', id: 20_000 }],
    ['admin'],
  );
  assert.deepEqual(lines, ['ben:x:20001:', 'clusteros-admin:x:20000:ben']);
  assert.deepEqual(
    files.filter((name) => name.endsWith('.membership')),
    ['ben:clusteros-admin.membership'],
  );
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SYSTEM_GROUPS } from '../agent/cluster/accounts/system-groups.ts';
import { SERVICE_IDS, SERVICE_USERS } from '../settings/service-users.ts';
import { ALL_LAYERS } from './layers.ts';

test('every service user has its own id in the range', () => {
  const ids = Object.values(SERVICE_USERS).map(({ id }) => id);
  assert.equal(new Set(ids).size, ids.length);
  for (const id of ids) assert.ok(id >= SERVICE_IDS.first && id <= SERVICE_IDS.last, String(id));
});

test('every service user belongs to exactly one layer', () => {
  const names = ALL_LAYERS.flatMap(({ users = [] }) => users).map(({ name }) => name);
  assert.deepEqual(names.sort(), Object.keys(SERVICE_USERS).sort());
});

test('the agent knows the group of kubectl by the same id', () => {
  const [, { name, id }] = SYSTEM_GROUPS;
  assert.equal(SERVICE_USERS[name].id, id);
});

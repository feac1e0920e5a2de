import assert from 'node:assert/strict';
import { test } from 'node:test';
import { recordKey } from '../../runtime/replica/record.ts';
import { createMemoryEtcd } from '../../testing/memory-etcd.ts';
import { createAccountStore } from '../accounts/store.ts';
import { isUntouched } from './untouched.ts';

async function begun() {
  const etcd = createMemoryEtcd();
  const accounts = createAccountStore(etcd);
  await etcd.put(recordKey('slurm-controller'), '{}');
  await accounts.addOnce('ada', { keys: [], groups: [await accounts.addGroup('lab')] });
  return { etcd, accounts };
}

test('the state of a role and the accounts of the settings leave a cluster untouched', async () => {
  assert.equal(await isUntouched((await begun()).etcd), true);
});

const CHANGES: Record<string, (cluster: Awaited<ReturnType<typeof begun>>) => Promise<unknown>> = {
  'a new account': ({ accounts }) => accounts.add('bob', { keys: [], groups: [] }),
  'a new group': ({ accounts }) => accounts.addGroup('course'),
  'a disabled account': ({ accounts }) => accounts.edit('ada', (it) => ({ ...it, disabled: true })),
  'a removed account': ({ accounts }) => accounts.remove('ada'),
  'a key of another program': ({ etcd }) => etcd.put('app/x', '1'),
};

for (const [what, change] of Object.entries(CHANGES)) {
  test(`${what} is data that a cluster must not lose`, async () => {
    const cluster = await begun();
    await change(cluster);
    assert.equal(await isUntouched(cluster.etcd), false);
  });
}

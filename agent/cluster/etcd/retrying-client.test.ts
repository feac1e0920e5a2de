/** Commands against a real etcd, whose requests or answers are lost at each of their calls in turn. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { KEYS, PREFIX } from '../../base/records/keys.ts';
import { label } from '../../interface/operations/label.ts';
import { listImages, loadImages, removeImages } from '../../workloads/k3s/images/operations.ts';
import { createAccountStore } from '../accounts/store.ts';
import { evict, readmit } from '../admission/admission.ts';
import { createTokenStore } from '../admission/token-store.ts';
import { beginRotation, readRotation } from '../cluster-key/rotation-records.ts';
import { createKeep } from '../registry/keep.ts';
import { createRetryingClient, type RetryingClient } from './retrying-client.ts';
import { startRig } from './testing/rig.ts';
import { EtcdError } from './types.ts';

const LOST = new EtcdError({ code: 'etcd.timeout', message: 'no answer', outcomeUnknown: true });
const now = () => new Date();
const tokens = (etcd) => createTokenStore({ etcd, now, random: randomBytes });
const admission = (etcd) => ({ etcd, now, self: () => 'me', forceLeave: async () => {} });
const TOKEN = { ttlSeconds: 600, uses: 1 };

/** Each prepares with `plain`, runs its command with `etcd`, and checks the answer and the effect. */
const COMMANDS: Record<string, (etcd: RetryingClient, plain: RetryingClient) => Promise<void>> = {
  async 'user add'(etcd, plain) {
    assert.equal(await createAccountStore(etcd).add('anna', { keys: [], groups: [] }), 20_000);
    assert.equal((await plain.range(KEYS.nextAccountId)).kvs[0]?.value, '20001');
  },
  async 'user edit'(etcd, plain) {
    await createAccountStore(plain).add('anna', { keys: [], groups: [] });
    await createAccountStore(etcd).edit('anna', (it) => ({ ...it, groups: [...it.groups, 27] }));
    assert.deepEqual((await createAccountStore(plain).find('anna')).groups, [27]);
  },
  async 'token create'(etcd, plain) {
    const { id } = await tokens(etcd).create(TOKEN);
    assert.deepEqual(
      (await tokens(plain).list()).map((it) => it.id),
      [id],
    );
  },
  async 'token revoke'(etcd, plain) {
    await tokens(etcd).revoke((await tokens(plain).create(TOKEN)).id);
    assert.deepEqual(await tokens(plain).list(), []);
  },
  async evict(etcd, plain) {
    await tokens(plain).create(TOKEN);
    const { done, note } = await evict(admission(etcd), 'other', { revokeTokens: true });
    assert.equal(done, 'other is evicted');
    assert.match(note ?? '', /Revoked: 1 enrolment token\./);
  },
  async 'evict again'(etcd, plain) {
    await evict(admission(plain), 'other');
    await tokens(plain).create(TOKEN);
    const { done, note } = await evict(admission(etcd), 'other', { revokeTokens: true });
    assert.equal(done, 'other was already evicted');
    assert.match(note ?? '', /Revoked: 1 enrolment token\./);
  },
  async readmit(etcd, plain) {
    await evict(admission(plain), 'other');
    assert.equal((await readmit(admission(etcd), 'other')).done, 'other is readmitted');
  },
  async label(etcd, plain) {
    await label(etcd, 'other', { name: 'other', changes: { disk: 'ssd' } });
    assert.equal((await plain.range(KEYS.labels('other'))).kvs[0]?.version, '1');
  },
  async 'key rotate'(etcd, plain) {
    const recipients = [{ id: 'other', meshKey: randomBytes(32).toString('base64') }];
    const { rotation } = await beginRotation(etcd, recipients, randomBytes(32), randomBytes, now());
    assert.deepEqual((await readRotation(plain))?.rotation, rotation);
  },
  async 'image remove'(etcd, plain) {
    await loadImages.handle({ etcd: plain }, { name: 'a.tar', sha256: '0'.repeat(64), bytes: 1 });
    await removeImages.handle({ etcd }, { name: 'a.tar' });
    assert.deepEqual(await listImages.handle({ etcd: plain }), { archives: [] });
  },
  async 'home move and k3s snapshot restore'(etcd) {
    assert.equal(await createKeep(etcd)('home', {}, '0'), true);
  },
};

/** The client, but for its call with this number: that is lost before etcd, after it, or arrives after the next. */
function losing(plain: RetryingClient, number: number, what: string) {
  let calls = 0;
  let late: (() => Promise<unknown>) | undefined;
  const through =
    (method) =>
    async (...args) => {
      const call = () => plain[method](...args);
      calls += 1;
      if (calls === number) {
        if (what === 'answer') await call();
        if (what === 'late' && method === 'txn') late = call;
        throw LOST;
      }
      const result = await call();
      await late?.();
      late = undefined;
      return result;
    };
  const methods = ['range', 'put', 'delete', 'txn', 'grantLease'];
  return {
    client: Object.fromEntries(methods.map((it) => [it, through(it)])),
    struck: () => calls >= number,
  };
}

test('a command has its effect once and answers as usual, whichever call is lost', {
  concurrency: true,
}, async (t) => {
  const tests = ['request', 'answer', 'late'].map((what) =>
    t.test(what, async (t) => {
      const plain = (await startRig(t, 1)).client();
      for (const [name, command] of Object.entries(COMMANDS)) {
        for (let number = 1, struck = true; struck; number += 1) {
          await plain.delete(PREFIX, { prefix: true });
          const lossy = losing(plain, number, what);
          const etcd = createRetryingClient(lossy.client, () => 20_000);
          await assert.doesNotReject(command(etcd, plain), `${name}, call ${number}`);
          struck = lossy.struck();
          assert.ok(struck || number > 2, name);
        }
      }
    }),
  );
  await Promise.all(tests);
});

test('when etcd stays away after a write was sent, the error says that it may have been applied', async () => {
  const gone = { grantLease: async () => ({ id: '1' }), txn: () => Promise.reject(LOST) };
  const keep = createKeep(createRetryingClient(gone, () => 0));
  await assert.rejects(keep('home', {}, '0'), { code: 'etcd.timeout', message: /may have been applied$/ });
});

test('a refusal is not retried', async () => {
  let calls = 0;
  const full = new EtcdError({ code: 'etcd.quota', message: 'full' });
  const refusing = {
    async put() {
      calls += 1;
      throw full;
    },
  };
  await assert.rejects(createRetryingClient(refusing, () => 60_000).put('a', ''), full);
  assert.equal(calls, 1);
});

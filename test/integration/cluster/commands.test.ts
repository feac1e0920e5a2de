// needs: cpu 0.4, memory 1.5 GiB
/** etcd restarts when the timers or the key change. Lost answers are in agent/cluster/etcd/retrying-client.test.ts. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formCluster, newKey } from '../../cluster/forming.ts';
import { holderOf } from '../../cluster/leadership.ts';
import type { Machine } from '../../cluster/machines.ts';
import { eventually } from '../../cluster/waits.ts';
import { withCluster } from '../../cluster/with-cluster.ts';

const SOON = { deadlineMs: 120_000, everyMs: 100 };

test('each kind of command outlasts a restart of the only voter', async (t) => {
  const seed = { key: newKey(), nodeYaml: 'consensus: { expect: 2 }' };
  await withCluster(t, { hosts: 2, seed }, async ({ machines }) => {
    const seen = await formCluster(machines);
    const voter = machines[seen.findIndex(({ consensus }) => consensus?.place === 'voter')];
    const other = machines.find((machine) => machine !== voter);
    assert.ok(voter && other);
    const says = async (on: Machine, command: string, expected: RegExp) => {
      const said = await underRestart(voter, on, command.split(' '));
      assert.match(said, expected);
      return said;
    };

    await says(other, 'user add anna', /^created the account anna with the id 20000/);
    await says(voter, `label ${other.name} disk=ssd`, /disk=ssd/);
    const { id } = JSON.parse(await says(other, 'token create --json', /"token"/));
    assert.equal(JSON.parse(await says(voter, 'token list --json', /"tokens"/)).tokens.length, 1);
    await says(other, `token revoke ${id}`, /is revoked/);
    await says(voter, 'snapshot save /run/saved.db', /to \/run\/saved\.db/);
    const holder = await holderOf(machines);
    const target = holder === voter ? other : voter;
    await says(voter, `role move page ${target.name}`, /holds the role page/);
    await says(other, 'leave --yes', /has left its cluster/);
    await says(voter, `evict ${other.name} --yes`, /is evicted/);
    // The eviction replaces the key: until then etcd restarts, and `key rotate` begins no other rotation.
    await voter.until('it is closed', ({ admission }) => admission?.state === 'closed', SOON.deadlineMs);
    await says(voter, `readmit ${other.name}`, /is readmitted/);
    await says(voter, 'key rotate --yes', /the cluster key changes/);
  });
});

/** etcd freezes, the command begins, and once that has a connection to its agent etcd is killed. */
async function underRestart(voter: Machine, on: Machine, words: readonly string[]): Promise<string> {
  // An agent waits longer after each crash of its etcd; a new one has seen none.
  await voter.stopAgent();
  await voter.startAgent();
  const named = words.filter((word) => /^n\d$/.test(word));
  const isKnown = ({ status }) => words[0] !== 'role' || status === 'alive';
  const isBack = ({ consensus, members = [] }) =>
    consensus?.quorum === true &&
    named.every((word) => members.some((it) => it.name === word && isKnown(it)));
  await voter.until('it has a quorum and knows the nodes', isBack, SOON.deadlineMs);
  assert.equal(await voter.kill('etcd', 'SIGSTOP'), 1);
  const said = on.must(['node-agent', ...words], { timeoutMs: SOON.deadlineMs });
  const isAsked = async () => (await on.must(['ss', '-Hx', 'state', 'connected'])).includes('agent.sock');
  await Promise.race([said, eventually('the command has reached the agent', isAsked, SOON)]);
  assert.equal(await voter.kill('etcd', 'SIGKILL'), 1);
  return await said;
}

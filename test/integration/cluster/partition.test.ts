// needs: cpu 1, memory 1.5 GiB
/**
 * A running cluster of five is cut in two, cut in one direction, has a link that flaps, and an agent that is
 * suspended; each time it is the machine with the Raft leader and the role. The others go on, and a watcher on each
 * machine shows that the role never has two holders; no acknowledged write is lost.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { clock } from '../../../build/host.ts';
import { type Checker, createChecker } from '../../cluster/checker.ts';
import { describeReport } from '../../cluster/checker-report.ts';
import { SERVICE_ADDRESS, watchFencing } from '../../cluster/fencing.ts';
import { formCluster, newKey, settled } from '../../cluster/forming.ts';
import { holderOf, leaderOf, leadingHolder, roleIn } from '../../cluster/leadership.ts';
import type { NamespaceCluster } from '../../cluster/namespaces/cluster.ts';
import { cutOneWay } from '../../cluster/one-way.ts';
import { eventually, throughout } from '../../cluster/waits.ts';
import { withCluster } from '../../cluster/with-cluster.ts';
import { depth } from '../../depth.ts';

const HEALED_MS = 240_000;

test('in a partition the minority stops its role before the majority starts it', async (t) => {
  await withCluster(t, { hosts: 5, seed: { key: newKey() } }, async (cluster) => {
    const { machines } = cluster;
    await formCluster(machines);
    const { checker, finish } = await watched(cluster);

    const holder = await leadingHolder(machines);
    const client = await someClient(cluster);
    const minority = [holder, client];
    const majority = machines.filter((machine) => !minority.includes(machine));
    const cutMs = clock.monotonicMs();
    await cluster.partition([minority, majority]);
    await holderOf(majority);
    t.diagnostic(`2 | 3: role held by the majority after ${since(cutMs)}`);
    const leads = async () => majority.includes(await leaderOf(machines, majority[0]));
    await eventually('one of the majority leads', leads, { deadlineMs: HEALED_MS });
    await checker.progress('the majority is written to', 60_000);
    const isLost = await holder.until('it knows that it has lost', lacksQuorum, 60_000);
    assert.notEqual(roleIn(isLost, 'page')?.here, 'holding');
    await client.until('it says what it waits for', lacksQuorum, 60_000);
    await cluster.heal();
    await healed('2 | 3');

    const deaf = await leadingHolder(machines);
    const others = machines.filter((machine) => machine !== deaf);
    await cutOneWay(
      cluster,
      others.map((other) => [deaf, other]),
    );
    await holderOf(others);
    await checker.progress('those who hear each other are written to', 60_000);
    await cutOneWay(cluster, []);
    await healed('one who hears all and is heard by none');
    t.diagnostic(await finish());

    async function healed(what: string): Promise<void> {
      const startMs = clock.monotonicMs();
      await settled(machines, { deadlineMs: HEALED_MS });
      await holderOf(machines);
      t.diagnostic(`${what}: healed within ${since(startMs)}`);
    }
  });
});

test('cut voters, a flapping link and a suspended agent never cause a second holder', {
  skip: depth('cut voters, a flapping link and a suspended agent', 2),
}, async (t) => {
  await withCluster(t, { hosts: 5, seed: { key: newKey() } }, async (cluster) => {
    const { machines } = cluster;
    await formCluster(machines);
    const { checker, finish } = await watched(cluster);

    // The third voter hears both.
    const leader = await leadingHolder(machines);
    const [voter] = await otherVoters(cluster, leader);
    assert.ok(voter);
    await cutOneWay(cluster, [
      [leader, voter],
      [voter, leader],
    ]);
    for (let round = 0; round < 3; round++) {
      await checker.progress('writes go on while two voters do not hear each other', 60_000, 40);
    }
    await cutOneWay(cluster, []);
    await settled(machines, { deadlineMs: HEALED_MS });

    const flapping = await leadingHolder(machines);
    for (const [downMs, upMs] of FLAPS) {
      await cluster.cutLink(flapping);
      await clock.pause(downMs);
      await cluster.restoreLink(flapping);
      await clock.pause(upMs);
    }
    const startMs = clock.monotonicMs();
    await settled(machines, { deadlineMs: HEALED_MS });
    t.diagnostic(`a link that flapped: healed within ${since(startMs)}`);

    // One that has only just taken the role has nothing yet that the watchers see.
    const serving = async () => {
      const holder = await holderOf(machines);
      return (await holder.must(['ip', '-brief', 'address'])).includes(` ${SERVICE_ADDRESS}/`) && holder;
    };
    const suspended = await eventually('the holder has its address', serving, { deadlineMs: HEALED_MS });
    const awake = machines.filter((machine) => machine !== suspended);
    assert.equal(await suspended.kill('node-agent', 'SIGSTOP'), 1);
    const next = await holderOf(awake);
    await throughout(
      `${next.name} holds the role`,
      async () => roleIn(await next.agentStatus(), 'page')?.here === 'holding',
      { forMs: 3_000 },
    );
    await suspended.kill('node-agent', 'SIGCONT');
    const woken = await suspended.until(
      'it knows the new holder',
      (status) => roleIn(status, 'page')?.holder === next.name,
      60_000,
    );
    assert.notEqual(roleIn(woken, 'page')?.here, 'holding');
    await settled(machines, { deadlineMs: HEALED_MS });
    t.diagnostic(await finish());
  });
});

/** Down and up, ms: shorter and longer than a Raft election, a beat of the role, and its lease. */
const FLAPS = [
  [300, 700],
  [1_500, 500],
  [2_500, 2_500],
  [4_000, 1_000],
  [7_500, 1_500],
  [11_000, 1_000],
] as const;

async function watched({ machines }: NamespaceCluster): Promise<{
  readonly checker: Checker;
  /** What both say, or their error. */
  readonly finish: () => Promise<string>;
}> {
  const checker = createChecker();
  await checker.write(machines);
  const fencing = await watchFencing(machines);
  return {
    checker,
    async finish() {
      const report = describeReport(await checker.finish(machines));
      const { holds, handOvers, largestGapMs } = await fencing.finish();
      const apart = handOvers.map(({ from, to, apartMs }) => `${from} to ${to} ${apartMs.toFixed(0)} ms`);
      assert.ok(new Set(holds.map(({ machine }) => machine)).size > 1, 'the role never moved');
      return `${report}; nobody had the role: ${apart.join(', ')}; looks at most ${largestGapMs.toFixed(0)} ms apart`;
    },
  };
}

async function someClient({ machines }: NamespaceCluster) {
  for (const machine of machines) {
    if ((await machine.agentStatus()).consensus?.place === 'client') return machine;
  }
  throw new Error('every machine votes');
}

async function otherVoters({ machines }: NamespaceCluster, one: NamespaceCluster['machines'][number]) {
  const seen = await Promise.all(
    machines.map(async (machine) => ({ machine, place: (await machine.agentStatus()).consensus?.place })),
  );
  return seen
    .filter(({ machine, place }) => machine !== one && place === 'voter')
    .map(({ machine }) => machine);
}

function lacksQuorum({ consensus }: { readonly consensus?: { readonly quorum: boolean } }): boolean {
  return consensus?.quorum === false;
}

function since(startMs: number): string {
  return `${((clock.monotonicMs() - startMs) / 1000).toFixed(1)} s`;
}

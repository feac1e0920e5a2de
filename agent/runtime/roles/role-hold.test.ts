import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EtcdError } from '../../cluster/etcd/types.ts';
import { randomFrom } from '../../testing/random.ts';
import { compareVersions, fits } from '../contract/versions.ts';
import { apartMs, turnMs } from './election-delay.ts';
import { freeFromMs, observe, phaseOf, timingOf } from './lease.ts';
import { planRole, type Situation } from './plan.ts';
import { createRoleHold } from './role-hold.ts';
import { createFakeEtcd } from './testing/fake-etcd.ts';
import { type Machine, type SimulatedNetwork, simulateNetwork } from './testing/simulated-network.ts';
import { createVirtualTime, newHost } from './testing/virtual-time.ts';

const TIMING = timingOf(10);
const KEY = { id: 'B', attempt: 'x.1', createRevision: '5', modRevision: '5', leaseMs: 10_000 };

/** Five calm candidates, one of whom holds the role. */
async function settledNetwork(): Promise<{ network: SimulatedNetwork; holder: Machine }> {
  const network = simulateNetwork({ count: 5, random: randomFrom(1).next });
  for (const { path } of network.machines) path.calm = true;
  await network.time.run(20_000, () => {});
  const [holder] = network.active();
  assert.ok(holder);
  return { network, holder };
}

/** When another unit runs, in ms from now. */
async function untilHeldByAnother(network: SimulatedNetwork, before: Machine): Promise<number> {
  const startMs = network.time.nowMs();
  let heldMs: number | undefined;
  await network.time.run(startMs + 30_000, () => {
    const other = network.active().find((machine) => machine !== before);
    if (other !== undefined) heldMs ??= network.time.nowMs() - startMs;
  });
  return heldMs ?? Number.POSITIVE_INFINITY;
}

test('the lease counts from before the beat was sent, and a clock that goes back ends it', () => {
  assert.equal(phaseOf(1_000, 1_000, TIMING), 'held');
  assert.equal(phaseOf(1_000, 7_999, TIMING), 'held');
  assert.equal(phaseOf(1_000, 8_000, TIMING), 'stop');
  assert.equal(phaseOf(1_000, 10_000, TIMING), 'gone');
  assert.equal(phaseOf(1_000, 999, TIMING), 'gone');
});

test('a key is silent since it was first seen unchanged, for the longer of two leases', () => {
  const first = observe(undefined, KEY, 100);
  assert.equal(freeFromMs(first, TIMING), 10_100);
  assert.equal(freeFromMs(observe(first, KEY, 5_000), TIMING), 10_100);
  assert.equal(freeFromMs(observe(first, { ...KEY, modRevision: '6' }, 5_000), TIMING), 15_000);
  assert.equal(freeFromMs(observe(undefined, { ...KEY, leaseMs: 20_000 }, 0), TIMING), 20_000);
  assert.equal(freeFromMs(observe(undefined, { ...KEY, leaseMs: undefined }, 0), TIMING), 60_000);
  assert.equal(freeFromMs(observe(first, undefined, 200), TIMING), 200);
});

test('a released role is held elsewhere within a second of its stop', async () => {
  const { network, holder } = await settledNetwork();
  const startMs = network.time.nowMs();
  let stoppedMs = 0;
  let heldMs = 0;
  void holder.watch?.roleHold.resign('the test says so');
  await network.time.run(startMs + 20_000, () => {
    if (!holder.unitRuns) stoppedMs ||= network.time.nowMs();
    if (network.active().some((machine) => machine !== holder)) heldMs ||= network.time.nowMs();
  });
  assert.ok(stoppedMs > 0 && heldMs > stoppedMs && heldMs - stoppedMs < 1_000, `${heldMs - stoppedMs} ms`);
});

test('the role of a killed agent is held elsewhere within a second after its lease', async () => {
  const { network, holder } = await settledNetwork();
  holder.crash(60_000);
  const ms = await untilHeldByAnother(network, holder);
  assert.ok(ms > 7_000 && ms < 11_500, `${ms} ms`);
});

test('an isolated holder has stopped before another one starts', async () => {
  const { network, holder } = await settledNetwork();
  holder.path.cut = true;
  const startMs = network.time.nowMs();
  let stoppedMs = 0;
  network.time.after(12_000, () => {});
  await network.time.run(startMs + 12_000, () => {
    assert.ok(network.active().length <= 1);
    if (!holder.unitRuns) stoppedMs ||= network.time.nowMs() - startMs;
  });
  assert.ok(stoppedMs > 4_000 && stoppedMs < 9_500, `${stoppedMs} ms`);
  assert.equal(network.active().length, 1);
});

test('a machine that slept past its lease stops its role as soon as it wakes', async () => {
  const { network, holder } = await settledNetwork();
  holder.sleep('machine', 25_000);
  await network.time.run(network.time.nowMs() + 24_999, () => {});
  assert.ok(holder.unitRuns, 'asleep, it cannot have stopped');
  await network.time.run(network.time.nowMs() + 2, () => assert.ok(network.active().length <= 1));
  assert.ok(!holder.unitRuns);
});

test('a failing role moves to another node, and stays away for a while', async () => {
  const { network, holder } = await settledNetwork();
  holder.healthy = false;
  assert.ok((await untilHeldByAnother(network, holder)) < 15_000);
  assert.ok(!holder.unitRuns);
});

test('a start that fails because of etcd does not count against the node', async () => {
  const endOf = async (error: Error) => {
    const time = createVirtualTime();
    const host = newHost();
    const path = { cut: false, calm: true, delay: () => 5, lost: () => false };
    let end = '';
    const roleHold = createRoleHold({
      role: 'page',
      client: createFakeEtcd(time).client(host, path),
      time: time.on(host, 1),
      pace: { timing: TIMING, slack: 1 },
      effects: {
        start: () => Promise.reject(error),
        stop: async () => {},
        health: async () => true,
        lease: async () => {},
        proven: () => {},
      },
      holder: { id: 'A' },
      instance: 'A.1',
      isoNow: () => '',
      startMs: 1_000,
      stopMs: 1_000,
      changed: () => {},
      ended: (_reason, how) => {
        end = how;
      },
    });
    void roleHold.take(undefined);
    await time.run(5_000, () => {});
    return end;
  };
  assert.equal(await endOf(new EtcdError({ code: 'etcd.unreachable', message: 'away' })), 'given-back');
  assert.equal(await endOf(new EtcdError({ code: 'etcd.permission', message: 'no' })), 'fault');
  assert.equal(await endOf(new Error('its program is missing')), 'fault');
});

test('a moved role is held by the other node as soon as its holder has stopped', async () => {
  const { network, holder } = await settledNetwork();
  const target = network.machines.findLast((machine) => machine !== holder);
  assert.ok(target);
  network.move(target);
  await network.time.run(network.time.nowMs() + 6_000, () => assert.ok(network.active().length <= 1));
  assert.deepEqual(network.active(), [target]);
});

test('a role moves back at once, without the pause of its former holder', async () => {
  const { network, holder } = await settledNetwork();
  const target = network.machines.find((machine) => machine !== holder);
  assert.ok(target);
  network.move(target);
  await network.time.run(network.time.nowMs() + 5_000, () => {});
  assert.deepEqual(network.active(), [target]);
  network.move(holder);
  await network.time.run(network.time.nowMs() + 5_000, () => {});
  assert.deepEqual(network.active(), [holder]);
});

test('a node that takes a role because the target of a move failed keeps it', async () => {
  const { network, holder } = await settledNetwork();
  const target = network.machines.find((machine) => machine !== holder);
  assert.ok(target);
  target.crash(600_000);
  network.move(target);
  await network.time.run(network.time.nowMs() + 20_000, () => {});
  const [next] = network.active();
  assert.ok(next !== undefined && next !== target, 'a lease later another has it');
  await network.time.run(network.time.nowMs() + 60_000, () => assert.deepEqual(network.active(), [next]));
});

const SITUATION: Situation = {
  me: 'A',
  may: true,
  quorum: true,
  roleHold: 'idle',
  observation: { key: undefined, sinceMs: 0 },
  turnMs: 0,
  backoffUntilMs: 0,
  lastFault: undefined,
  lastTryMs: Number.NEGATIVE_INFINITY,
  restUntilMs: Number.NEGATIVE_INFINITY,
  timing: TIMING,
};

const MESH_DOWN = { reason: 'the mesh is not up', endedBy: 'somebody mends it' };

test('a node that may not hold a role says why, and releases it', () => {
  const decision = planRole({ ...SITUATION, may: MESH_DOWN }, 5);
  assert.deepEqual(decision, { act: 'none', state: 'waiting', ...MESH_DOWN });
  assert.equal(planRole({ ...SITUATION, may: MESH_DOWN, roleHold: 'holding' }, 5).act, 'resign');
});

test('a holder waits until the target of a move accepts, and no other node takes the role', () => {
  const move = (to: string, isAccepted: boolean, more: Partial<Situation> = {}) =>
    planRole({ ...SITUATION, turnMs: 300, move: { to, revision: '9', isAccepted }, ...more }, 1_000);
  assert.equal(move('B', false, { roleHold: 'holding' }).act, 'none');
  assert.equal(move('B', true, { roleHold: 'holding', fence: '8' }).act, 'resign');
  assert.equal(
    move('B', true, { roleHold: 'holding', fence: '10' }).act,
    'none',
    'the other did not take it',
  );
  assert.equal(move('A', true, { roleHold: 'holding' }).act, 'none', 'it is here already');
  const free = { observation: { key: undefined, sinceMs: 900 } };
  assert.equal(move('A', true, free).act, 'take', 'at once, whatever its turn');
  const other = move('B', true, free);
  assert.deepEqual(
    [other.act, other.atMs],
    ['none', 900 + TIMING.leaseMs + 300],
    'the other may be dead by then',
  );
  assert.match(other.reason ?? '', /an operator is moving it/);
  assert.equal(move('B', false, free).atMs, 1_200, 'a wish that nobody accepted holds nobody back');
  const held = { observation: { key: KEY, sinceMs: 900 } };
  assert.equal(move('A', true, held).act, 'none', 'a lease is a lease');
});

test('without a quorum, a holder continues until its lease ends, and no node starts', () => {
  assert.equal(planRole({ ...SITUATION, quorum: false, roleHold: 'holding' }, 5).state, 'holding');
  assert.match(planRole({ ...SITUATION, quorum: false }, 5).reason ?? '', /quorum/);
});

test('a silent holder is replaced by its last revision, after the lease and a turn', () => {
  const observation = { key: KEY, sinceMs: 1_000 };
  assert.equal(planRole({ ...SITUATION, observation, turnMs: 150 }, 11_149).act, 'none');
  const decision = planRole({ ...SITUATION, observation, turnMs: 150 }, 11_150);
  assert.deepEqual([decision.act, decision.silent], ['take', KEY]);
});

test('of two hundred nodes the living voters have the first turns, all different', () => {
  const ids = Array.from({ length: 200 }, (_, index) => `n${index}`);
  const voters = ids.slice(0, 5);
  const of = (me: string, alive = ids) => turnMs({ role: 'page', me, voters, alive });
  assert.deepEqual(
    voters.map((id) => of(id)).sort((a, b) => a - b),
    [0, 150, 300, 450, 600],
  );
  assert.ok(ids.slice(5).every((id) => of(id) >= 2_000 && of(id) <= 5_000));
  assert.ok(turnMs({ role: 'page', me: 'n0', voters, alive: ['n0'] }) === 0);
});

test('no node waits for the turn of the last holder', () => {
  const [former = '', second = '', third = ''] = ['a', 'b', 'c'].toSorted(
    (one, two) => turn(one) - turn(two),
  );
  function turn(me: string, last?: string) {
    const all = ['a', 'b', 'c'];
    return turnMs({ role: 'page', me, voters: all, alive: [...all, 'd'], former: last });
  }
  assert.deepEqual(
    [second, third, former].map((id) => turn(id, former)),
    [0, 150, 300],
  );
  assert.equal(turnMs({ role: 'page', me: 'd', voters: ['a'], alive: ['a', 'd'], former: 'a' }), 0);
});

test('a node with another image or an older engine than required says so', () => {
  const own = { agent: '1', image: 'a', serf: '0.9.4', etcd: '3.4.23' };
  assert.equal(fits(undefined, own, []), true);
  assert.match(String(fits({ engines: { etcd: '3.4.29' } }, own, [])), /needs etcd 3\.4\.29.*has 3\.4\.23/);
  const other = { ...own, image: 'b' };
  assert.match(String(fits({ sameImage: true }, own, [other, other, own])), /needs the voters' image b/);
  assert.equal(fits({ sameImage: true }, own, [own, own, other]), true);
  assert.ok(compareVersions('3.5.16', '3.4.30') > 0 && compareVersions('', '1') < 0);
});

test('a node with a role to keep apart comes after every other node', () => {
  const ids = Array.from({ length: 300 }, (_, index) => `n${index}`);
  const longest = Math.max(
    ...ids.map((me) => turnMs({ role: 'page', me, voters: ids.slice(0, 5), alive: ids })),
  );
  const holders = [{ role: 'slurm-controller', id: 'n0' }];
  assert.ok(apartMs('n0', ['slurm-controller'], holders) > longest);
  assert.equal(apartMs('n1', ['slurm-controller'], holders), 0);
  assert.equal(apartMs('n0', [], holders), 0);
});

test('of 1,000 nodes, the first 60 without a vote have a turn each, and all others the last', () => {
  const alive = Array.from({ length: 1_000 }, (_, index) => `node${index}`);
  const voters = alive.slice(0, 5);
  const turns = alive.slice(5).map((me) => turnMs({ role: 'page', me, voters, alive }));
  assert.deepEqual(
    turns.sort((a, b) => a - b),
    turns.map((_, place) => Math.min(5_000, 2_000 + 50 * place)),
  );
});

/** The planner of Kubernetes' servers against the rules of k3s 1.34.3, as the stand-in keeps them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { departed } from '../agent/workloads/k3s/api.ts';
import { planSeats } from '../agent/workloads/k3s/seats.ts';
import { chance } from './chance.ts';
import { type Change, changed, EMPTY, type Store } from './cluster/k3s/store.ts';

const STEP_MS = 60_000;
/** Ten minutes of grace, and a step for each of two dead servers and for the join. */
const BLOCKED_STEPS = 13;

const heartbeat = (name: string, id: string, heardMs = 0): Change => ({
  kind: 'heartbeat',
  name,
  node: { password: id, labels: {}, heardMs },
});

test('as measured, a dead server blocks every join until its node is deleted', () => {
  const store = { ...EMPTY, members: { a: '', b: '', c: '' } };
  const join: Change = { kind: 'join', name: 'd', address: '' };
  assert.equal(changed(store, join, new Set('ab')), 'unhealthy cluster');
  const without = changed(store, { kind: 'delete', name: 'c' }, new Set('ab')) as Store;
  assert.deepEqual(Object.keys((changed(without, join, new Set('ab')) as Store).members), [...'abd']);
});

test('as measured, a wiped node cannot take its former name', () => {
  const store = changed(EMPTY, heartbeat('a', 'old'), new Set()) as Store;
  assert.equal(changed(store, heartbeat('a', 'new'), new Set()), 'duplicate node name found');
});

interface Machine {
  readonly name: string;
  id: string;
  offSince?: number | undefined;
  blocked: number;
}

/** All machines are candidates, as by labels; the first one has begun. */
function kubernetes(count: number) {
  const machines: Machine[] = [...'abcdefg'.slice(0, count)].map((name) => ({ name, id: name, blocked: 0 }));
  let store: Store = { ...EMPTY, members: { a: '' } };
  let servers = ['a'];
  const on = () => machines.filter(({ offSince }) => offSince === undefined);
  const serving = () => on().filter(({ id, name }) => servers.includes(id) && name in store.members);
  const apply = (change: Change) => {
    const next = changed(store, change, new Set(serving().map(({ name }) => name)));
    if (typeof next !== 'string') store = next;
    return typeof next !== 'string';
  };
  return {
    machines,
    /** A lost majority is for an operator. */
    mayFail: (machine: Machine) =>
      serving().filter((it) => it !== machine).length * 2 > Object.keys(store.members).length,
    state: (now: number) => ({
      ready: Object.values(store.nodes).filter(({ heardMs }) => heardMs === now).length,
      servers: serving().length,
    }),
    runK3s(now: number) {
      for (const machine of on()) {
        const { id, name } = machine;
        const isIn =
          !servers.includes(id) || name in store.members || apply({ kind: 'join', name, address: '' });
        machine.blocked = isIn && apply(heartbeat(name, id, now)) ? 0 : machine.blocked + 1;
      }
    },
    runHolder(now: number) {
      const ids = machines.map(({ id }) => id);
      const members = new Set(ids);
      const nodes = Object.entries(store.nodes).map(([name, { password: id }]) => ({
        name,
        id,
        labels: {},
        isReady: true,
        isCordoned: false,
        isLeaving: false,
      }));
      const silentMs = (id: string) => {
        const since = machines.find((it) => it.id === id)?.offSince;
        return since === undefined ? undefined : (now - since) * STEP_MS;
      };
      const joined = machines.filter(({ name }) => name in store.members).map(({ id }) => id);
      const { leaves, come } = planSeats({ servers, candidates: ids, members, silentMs }, joined);
      const gone = departed(nodes, { members, called: new Map(), names: {} });
      for (const { name, id } of nodes)
        if (id === leaves || gone.includes(name)) apply({ kind: 'delete', name });
      servers = [...servers.filter((id) => id !== leaves), ...come];
    },
  };
}

test('whatever dies or is wiped, no join waits beyond the grace time, and all end Ready', (t) => {
  const random = chance(t);
  for (let round = 0; round < 3_000; round += 1) {
    const count = random.pick([3, 4, 5, 6, 7]);
    const { machines, mayFail, state, runK3s, runHolder } = kubernetes(count);
    const said = `round ${round}`;
    for (let now = 0; now <= 60; now += 1) {
      const machine = random.pick(machines);
      if (now >= 50) for (const each of machines) each.offSince = undefined;
      else if (machine.offSince !== undefined && random.next() < 0.3) {
        machine.offSince = undefined;
        if (random.next() < 0.5) machine.id = `${machine.name}${now}`;
      } else if (machine.offSince === undefined && random.next() < 0.4 && mayFail(machine)) {
        machine.offSince = now;
        // Each death has a grace time of its own.
        for (const each of machines) each.blocked = 0;
      }
      runK3s(now);
      runHolder(now);
      assert.ok(
        machines.every(({ blocked }) => blocked <= BLOCKED_STEPS),
        said,
      );
    }
    assert.deepEqual(state(60), { ready: count, servers: count < 5 ? 3 : 5 }, said);
  }
});

import * as assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { type Random, randomFrom } from '../../testing/random.ts';
import { type SimulatedNetwork, simulateNetwork } from './testing/simulated-network.ts';

/** Enough to meet rare orders of events; `CLUSTEROS_SCHEDULES=20000` for a night. */
const SCHEDULES = Number(process.env.CLUSTEROS_SCHEDULES ?? 300);

const geneses = (net: SimulatedNetwork) =>
  new Set(net.machines.flatMap(({ disk }) => (disk.genesis ? [disk.genesis.uuid] : [])));
const all = (net: SimulatedNetwork) => net.machines.map((_, index) => index);
const startAll = (net: SimulatedNetwork) => {
  for (const machine of net.machines) machine.start();
};

describe('genesis, simulated', () => {
  test('with an expected size, no schedule of failures confirms two clusters, and one remains', async () => {
    let rivals = 0;
    for (let seed = 1; seed <= SCHEDULES; seed++) {
      const random = randomFrom(seed);
      const size = 2 + random.below(5);
      const net = simulateNetwork({ size, random, expect: size });
      await (seed % 2 === 0 ? trouble : malice)(net, random, 60_000 + random.below(300_000));
      if (net.everFounded.size > 1) rivals += 1;
      assert.ok(net.everConfirmed.size <= 1, `seed ${seed}: two confirmed clusters`);
      net.groups = [all(net)];
      net.loss = 0;
      startAll(net);
      await net.run(200_000);
      assert.equal(net.everConfirmed.size, 1, `seed ${seed}: ${net.everConfirmed.size} confirmed clusters`);
      assert.deepEqual([...geneses(net)], [...net.everConfirmed], `seed ${seed}: not all in one cluster`);
    }
    assert.ok(rivals >= SCHEDULES / 20, `only ${rivals} schedules had two founders: they show little`);
  });

  test('two halves of six machines both wait, and become one cluster when they meet', async () => {
    for (let seed = 1; seed <= 20; seed++) {
      const net = simulateNetwork({ size: 6, random: randomFrom(seed), expect: 6 });
      net.groups = [
        [0, 1, 2],
        [3, 4, 5],
      ];
      startAll(net);
      await net.run(180_000);
      assert.equal(geneses(net).size, 0, `seed ${seed}`);
      for (const { view } of net.machines) {
        assert.deepEqual(view?.step, { kind: 'wait', for: 'machines', seen: 3, needed: 4 });
      }
      net.groups = [all(net)];
      await net.run(30_000);
      assert.equal(geneses(net).size, 1, `seed ${seed}`);
      assert.ok(net.machines.every(({ disk }) => disk.confirmed && disk.genesis));
    }
  });

  test('six machines that expect three begin no cluster until six are expected', async () => {
    for (let seed = 1; seed <= 30; seed++) {
      const random = randomFrom(seed);
      const net = simulateNetwork({ size: 6, random, expect: 3 });
      startAll(net);
      // Cut at the worst moment: a founder has the promises, and nobody has confirmed what it founds.
      for (let left = 30; left > 0 && net.everFounded.size === 0; left--) await net.run(100);
      await net.run(random.below(17_000));
      const side = all(net).sort(() => random.next() - 0.5);
      net.groups = [side.slice(0, 3), side.slice(3)];
      if (seed % 3 === 0) {
        for (const machine of net.machines) machine.crash();
        startAll(net);
      }
      await net.run(200_000);
      assert.equal(net.everConfirmed.size, 0, `seed ${seed}`);
      for (const { view } of net.machines) {
        assert.deepEqual(view?.step, { kind: 'wait', for: 'expect', known: 6 }, `seed ${seed}`);
      }
      net.expect = 6;
      await net.run(60_000);
      assert.equal(geneses(net).size, 0, `seed ${seed}: three of six`);
      net.groups = [all(net)];
      await net.run(60_000);
      assert.equal(net.everConfirmed.size, 1, `seed ${seed}`);
      assert.deepEqual([...geneses(net)], [...net.everConfirmed], `seed ${seed}`);
    }
  });

  test('machines that arrive one by one join a smaller expected cluster, and begin no second', async () => {
    for (let seed = 1; seed <= 50; seed++) {
      const random = randomFrom(seed);
      const net = simulateNetwork({ size: 6, random, expect: 3 });
      for (const machine of net.machines) {
        machine.start();
        await net.run(random.below(8_000));
        if (random.chance(0.3)) {
          const sides = net.machines.map(() => random.below(2));
          net.groups = [0, 1].map((side) => all(net).filter((index) => sides[index] === side));
        }
        await net.run(random.below(3_000));
        net.groups = [all(net)];
        await net.run(random.below(3_000));
      }
      await net.run(100_000);
      assert.ok(net.everConfirmed.size <= 1, `seed ${seed}`);
      const stands = net.everConfirmed.size === 1;
      const holds = net.machines.every(
        ({ view }) => view?.step.kind === 'wait' && view.step.for === 'expect',
      );
      assert.ok(stands ? geneses(net).size === 1 : holds, `seed ${seed}`);
    }
  });

  test('machines that start faster than news travels still form one cluster', async () => {
    for (let seed = 1; seed <= 20; seed++) {
      const net = simulateNetwork({
        size: 6,
        random: randomFrom(seed),
        expect: 6,
        passMs: 200,
        cardMs: 4_000,
      });
      net.groups = [
        [0, 2, 4],
        [1, 3, 5],
      ];
      startAll(net);
      await net.run(20_000);
      net.groups = [all(net)];
      await net.run(100_000);
      assert.equal(geneses(net).size, 1, `seed ${seed}: ${net.everFounded.size} were founded`);
      assert.ok(
        net.machines.every(({ disk }) => disk.confirmed && disk.genesis),
        `seed ${seed}`,
      );
      assert.ok(net.everFounded.size <= 6, `seed ${seed}: ${net.everFounded.size} were founded`);
    }
  });

  test('four of six begin, and the other two join later', async () => {
    for (let seed = 1; seed <= 20; seed++) {
      const net = simulateNetwork({ size: 6, random: randomFrom(seed), expect: 6 });
      net.groups = [
        [1, 2, 4, 5],
        [0, 3],
      ];
      startAll(net);
      await net.run(30_000);
      assert.equal(geneses(net).size, 1, `seed ${seed}`);
      for (const index of [0, 3]) assert.equal(net.machines[index]?.disk.genesis, undefined);
      net.groups = [all(net)];
      await net.run(20_000);
      assert.equal(geneses(net).size, 1);
      assert.ok(net.machines.every(({ disk }) => disk.confirmed && disk.genesis));
    }
  });

  test('a founder that fails with the promises is replaced after a minute, and follows later', async () => {
    const net = simulateNetwork({ size: 5, random: randomFrom(7), expect: 5 });
    startAll(net);
    const [founder] = net.machines;
    assert.ok(founder);
    while (founder.disk.promise === undefined) await net.run(100);
    founder.crash();
    await net.run(120_000);
    const [uuid, ...more] = geneses(net);
    assert.ok(uuid !== undefined && more.length === 0);
    founder.start();
    await net.run(20_000);
    assert.equal(founder.disk.genesis?.uuid, uuid);
  });

  test('without an expected size machines that start together make one cluster', async () => {
    let splits = 0;
    for (let seed = 1; seed <= SCHEDULES; seed++) {
      const random = randomFrom(seed);
      const net = simulateNetwork({ size: 2 + random.below(5), random });
      net.loss = random.pick([0, 0.1, 0.3]);
      for (const machine of net.machines) {
        machine.start();
        await net.run(random.below(6_000));
      }
      await net.run(60_000);
      net.loss = 0;
      await net.run(60_000);
      // Where losses kept two pairs apart long enough, both clusters stand, and say so.
      const split = geneses(net).size > 1;
      assert.ok(
        !split || net.machines.every(({ view }) => view?.twoClusters.kind === 'conflict'),
        `seed ${seed}`,
      );
      splits += Number(split);
    }
    assert.ok(splits <= SCHEDULES / 100, `${splits} of ${SCHEDULES} schedules made two clusters`);
  });

  test('a founder that left and returns does not begin its cluster again', async () => {
    for (const expect of [undefined, 3]) {
      const net = simulateNetwork({ size: 3, random: randomFrom(5), expect });
      startAll(net);
      await net.run(60_000);
      const founder = net.machines.find(({ id, disk }) => id === disk.genesis?.founder);
      const uuid = founder?.disk.genesis?.uuid;
      assert.ok(founder !== undefined && net.machines.every(({ disk }) => disk.confirmed));
      founder.crash();
      founder.disk = {};
      founder.start();
      await net.run(60_000);
      assert.equal(founder.disk.genesis?.uuid, uuid);
      assert.ok(founder.disk.started, 'it would start etcd as a new cluster');
    }
  });

  test('two provisional clusters that meet become one; the one without data gives way', async () => {
    for (let seed = 1; seed <= 50; seed++) {
      const net = simulateNetwork({ size: 2, random: randomFrom(seed) });
      const [one, other] = net.machines;
      assert.ok(one && other);
      net.groups = [[0], [1]];
      startAll(net);
      await net.run(20_000);
      assert.equal(geneses(net).size, 2);
      if (seed % 3 === 0) other.written = true;
      if (seed % 4 === 0) one.written = true;
      net.groups = [[0, 1]];
      await net.run(40_000);
      if (!other.written || !one.written) {
        assert.equal(geneses(net).size, 1, `seed ${seed}`);
        const [stays] = net.machines.filter(({ written }) => written);
        if (stays) assert.deepEqual([...geneses(net)], [stays.disk.genesis?.uuid]);
        assert.equal(stays?.disk.genesis?.founder ?? one.id, (stays ?? one).id);
      } else {
        assert.equal(geneses(net).size, 2);
        for (const { view } of net.machines) assert.equal(view?.twoClusters.kind, 'conflict');
      }
    }
  });

  test('two clusters of two that meet are reported on both sides, and no node switches', async () => {
    const net = simulateNetwork({ size: 4, random: randomFrom(3) });
    net.groups = [
      [0, 1],
      [2, 3],
    ];
    startAll(net);
    await net.run(40_000);
    const before = net.machines.map(({ disk }) => disk.genesis?.uuid);
    net.groups = [all(net)];
    await net.run(60_000);
    assert.deepEqual(
      net.machines.map(({ disk }) => disk.genesis?.uuid),
      before,
    );
    for (const { view } of net.machines) assert.equal(view?.twoClusters.kind, 'conflict');
  });

  test('a machine with a join list never begins a cluster alone', async () => {
    const net = simulateNetwork({ size: 1, random: randomFrom(1), joins: true });
    startAll(net);
    await net.run(300_000);
    assert.deepEqual(net.machines[0]?.view?.step, { kind: 'wait', for: 'join' });
  });
});

async function trouble(net: SimulatedNetwork, random: Random, ms: number): Promise<void> {
  net.loss = random.pick([0, 0.1, 0.3, 0.6]);
  const end = net.nowMs() + ms;
  while (net.nowMs() < end) {
    const machine = random.pick(net.machines);
    if (machine.up && random.chance(0.3)) machine.crash();
    else machine.start();
    if (random.chance(0.2)) {
      const sides = net.machines.map(() => random.below(random.pick([1, 2, 2, 3])));
      net.groups = [0, 1, 2].map((side) => all(net).filter((index) => sides[index] === side));
    }
    await net.run(random.below(random.pick([300, 3_000, 20_000])));
  }
}

/** Cut the machines apart whenever a genesis is neither confirmed nor lost: what is worst for agreement. */
async function malice(net: SimulatedNetwork, random: Random, ms: number): Promise<void> {
  const end = net.nowMs() + ms;
  startAll(net);
  let known = 0;
  while (net.nowMs() < end) {
    await net.run(50 + random.below(400));
    if (net.everFounded.size === known) continue;
    if (random.chance(0.5)) await net.run(random.below(2_500));
    known = net.everFounded.size;
    const founders = all(net).filter((index) => net.machines[index]?.disk.genesis !== undefined);
    const cut = new Set([random.pick(founders.length > 0 ? founders : all(net))]);
    for (const index of all(net)) if (random.chance(0.2)) cut.add(index);
    net.groups = [[...cut], all(net).filter((index) => !cut.has(index))];
    if (random.chance(0.3)) random.pick(net.machines).crash();
    await net.run(random.below(90_000));
    startAll(net);
    if (random.chance(0.4)) net.groups = [all(net)];
  }
}

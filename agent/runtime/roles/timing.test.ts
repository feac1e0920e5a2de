/** How soon a role has its next holder on a calm network, in virtual time: exact on any machine. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { steps } from '../../base/config/steps.ts';
import { randomFrom } from '../../testing/random.ts';
import { timingOf } from './lease.ts';
import { simulateNetwork } from './testing/simulated-network.ts';

const SEEDS = 20;
/** Messages, and the start of a unit. */
const HAND_OVER_MS = 1_000;
/** By which the simulated clocks run fast or slow. */
const DRIFT = 0.04;

/** When, after `disturb`, the holder's unit ended and the next one's began. */
async function change(seed: number, leaseSeconds: number, disturb) {
  const { next: random } = randomFrom(seed * 2654435761);
  const { time, machines, active } = simulateNetwork({ count: 3, random, leaseSeconds });
  for (const { path } of machines) path.calm = true;
  const startMs = 30_000 + random() * 10_000;
  let [holder, endedMs, begunMs] = [undefined, Number.NaN, Number.NaN];
  time.after(startMs, () => {
    [holder] = active();
    disturb(holder);
  });
  await time.run(startMs + 2_000 * leaseSeconds + 10_000, () => {
    if (holder === undefined) return;
    if (!holder.unitRuns) endedMs ||= time.nowMs() - startMs;
    if (active().some((it) => it !== holder)) begunMs ||= time.nowMs() - startMs;
  });
  return { endedMs, begunMs };
}

for (const { name, leaseSeconds } of steps()) {
  test(`at ${name}, a role that is given up runs elsewhere within a second of its stop`, async () => {
    for (let seed = 1; seed <= SEEDS; seed += 1) {
      const { endedMs, begunMs } = await change(seed, leaseSeconds, ({ watch }) => {
        void watch.roleHold.resign('the test says so');
      });
      assert.ok(
        endedMs < begunMs && begunMs - endedMs < HAND_OVER_MS,
        `seed ${seed}: ${endedMs}, ${begunMs}`,
      );
    }
  });

  test(`at ${name}, an isolated holder is replaced a lease after its last beat, not sooner`, async () => {
    const { leaseMs, beatMs } = timingOf(leaseSeconds);
    for (let seed = 1; seed <= SEEDS; seed += 1) {
      const { endedMs, begunMs } = await change(seed, leaseSeconds, ({ path }) => {
        path.cut = true;
      });
      const said = `seed ${seed}: ${endedMs}, ${begunMs}`;
      assert.ok(endedMs < begunMs, said);
      assert.ok(begunMs > leaseMs * (1 - DRIFT) - beatMs * (1 + DRIFT), said);
      assert.ok(begunMs < leaseMs / (1 - DRIFT) + HAND_OVER_MS, said);
    }
  });
}

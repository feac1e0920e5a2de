import assert from 'node:assert/strict';
import { test } from 'node:test';
import { chanceSeed } from '../../../test/chance.ts';
import { howMany } from '../../../test/depth.ts';
import { type Random, randomFrom } from '../../testing/random.ts';
import type { CommitRecord } from './record.ts';
import { createMachines, type Machine, type Machines } from './testing/machines.ts';

const recordOf = (machines: Machines): CommitRecord | undefined => {
  const value = machines.record()?.value;
  return value === undefined ? undefined : JSON.parse(value);
};

/** Holders one after another, in a network and on machines of this seed. */
async function live(seed: number): Promise<{ holds: number; restored: number }> {
  const random = randomFrom(seed);
  const machines = createMachines(3, random);
  const { time, all } = machines;
  for (const machine of all) await machine.boot();
  let counter = 0;
  let [holds, restored] = [0, 0];
  /** Who got which fence. */
  const given = new Map<string, string>();
  const hanging = new Set<Machine>();
  const run = (ms: number) => time.run(time.nowMs() + ms, () => checkCopies(all, recordOf(machines)));

  for (let round = 0; round < 12; round += 1) {
    const isLast = round === 11;
    if (isLast) await mend(all);
    for (const machine of all) {
      if (!machine.isUp && (isLast || random.chance(0.7))) await machine.boot();
      machine.path.cut = !isLast && random.chance(0.15);
    }
    const up = all.filter(({ isUp }) => isUp);
    if (up.length === 0) continue;
    const machine = random.pick(up);
    // A hold of before that it did not notice the end of.
    hanging.delete(machine);
    void machine.holder?.end();
    const fence = machines.give(machine);
    given.set(fence, machine.id);
    const before = recordOf(machines);
    const own = new Map(machine.folder.files);
    let begun: Awaited<ReturnType<Machine['hold']>> | undefined;
    let failure: unknown;
    machine.hold(fence).then(
      (begin) => (begun = begin),
      (error) => (failure = error),
    );
    await run(isLast ? 120_000 : 30_000);
    if (isLast) assert.ok(begun, `nobody can begin at the end: ${String(failure)}`);
    if (begun === undefined) continue;
    holds += 1;
    checkBegin(machine, before, own, given);
    if (before !== undefined && before.at !== '') restored += 1;
    counter = await work(machine, random, run, counter);
    if (random.chance(0.25)) {
      // Its agent hangs, and goes on later as if nothing were, also with its units for a moment.
      hanging.add(machine);
      for (let write = 0; write < 5; write += 1) {
        const late = () => hanging.has(machine) && machine.folder.write('late', `${write} of ${fence}`);
        time.after(random.below(40_000), late);
      }
    } else await end(machine, random, run);
  }
  return { holds, restored };
}

async function mend(all: readonly Machine[]): Promise<void> {
  for (const { path } of all) [path.calm, path.cut] = [true, false];
}

/** Who is said to have a copy has it, whatever came late, or from an older holder, or before a power cut. */
function checkCopies(all: readonly Machine[], record: CommitRecord | undefined): void {
  if (record === undefined || record.at === '') return;
  for (const machine of all) {
    if (machine.isUp && record.copies.includes(machine.id))
      assert.ok(machine.has(record.at), `${machine.id} has lost generation ${record.generation}`);
  }
}

/** What its units find is what was committed last, or what they themselves left, which is no less. */
function checkBegin(
  { id, folder }: Machine,
  before: CommitRecord | undefined,
  own: ReadonlyMap<string, string>,
  given: ReadonlyMap<string, string>,
): void {
  if (before === undefined || before.at === '') return;
  const expected = Number(before.facts.counter);
  const found = Number(folder.files.get('counter') ?? 0);
  if (found === expected) return;
  assert.ok(found > expected, `it begins with ${found}, and ${expected} was committed`);
  assert.deepEqual([...folder.files], [...own], 'newer than committed is only what it left itself');
  assert.equal(given.get(before.epoch), id, 'and nobody had the role since');
}

/** Units that count, and write other files beside. @returns the last number */
async function work(
  { folder }: Machine,
  random: Random,
  run: (ms: number) => Promise<void>,
  from: number,
): Promise<number> {
  let counter = from;
  for (let write = random.below(30); write > 0; write -= 1) {
    counter += 1;
    folder.write('counter', String(counter));
    const name = `job.${random.below(5)}`;
    if (random.chance(0.3)) folder.remove(name);
    else folder.write(name, `${counter} ${'x'.repeat(random.below(200))}`);
    await run(random.below(random.chance(0.1) ? 5_000 : 100));
  }
  return counter;
}

async function end(machine: Machine, random: Random, run: (ms: number) => Promise<void>): Promise<void> {
  const how = random.below(4);
  if (how === 0) return machine.crash(true);
  if (how === 1) return machine.crash(false);
  const { holder } = machine;
  if (how === 2) void holder?.end();
  else void holder?.finish(true, 4_000);
  await run(5_000);
}

test('no holder starts with less than the committed state, or with uncommitted changes', async (t) => {
  const seed = chanceSeed(t);
  let [holds, restored] = [0, 0];
  for (let round = 0; round < howMany(8, 500, 'more schedules of holders that are lost', 2); round += 1) {
    try {
      const lived = await live(seed + round);
      holds += lived.holds;
      restored += lived.restored;
    } catch (cause) {
      throw new Error(`seed ${seed + round}`, { cause });
    }
  }
  t.diagnostic(`${holds} holds, ${restored} of them with a state of before`);
  assert.ok(restored > 25);
});

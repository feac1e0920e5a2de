/** Read testdata/ to see how a cluster begins, line by line. */
import { test } from 'node:test';
import { matchesGolden } from '../../../qemu/golden.ts';
import { randomFrom } from '../../testing/random.ts';
import { type SimulatedNetwork, simulateNetwork } from './testing/simulated-network.ts';
import { type Transcript, transcribe } from './testing/transcript.ts';

async function compare(
  name: string,
  options: { readonly size: number; readonly expect?: number },
  story: (network: SimulatedNetwork, transcript: Transcript) => Promise<void>,
): Promise<void> {
  const network = simulateNetwork({ ...options, random: randomFrom(1) });
  const transcript = transcribe(network);
  await story(network, transcript);
  await matchesGolden(new URL(`testdata/${name}.txt`, import.meta.url), transcript.text());
}

const startAll = ({ machines }: SimulatedNetwork) => {
  for (const machine of machines) machine.start();
};

test('three expected machines that start together agree on one cluster', () =>
  compare('three-machines', { size: 3, expect: 3 }, async (network, transcript) => {
    startAll(network);
    await transcript.run(30_000);
  }));

test('two clusters without data that meet become one, and two with data report a conflict', async () => {
  for (const [name, written] of [
    ['two-clusters-meet', false],
    ['two-clusters-conflict', true],
  ] as const) {
    await compare(name, { size: 2 }, async (network, transcript) => {
      network.groups = [[0], [1]];
      startAll(network);
      await transcript.run(20_000);
      for (const machine of network.machines) machine.written = written;
      network.groups = [[0, 1]];
      transcript.note(`the network connects them; ${written ? 'both hold data' : 'neither holds data'}`);
      await transcript.run(40_000);
    });
  }
});

test('four machines that expect three wait until the number is corrected', () =>
  compare('too-many-machines', { size: 4, expect: 3 }, async (network, transcript) => {
    startAll(network);
    await transcript.run(30_000);
    network.expect = 4;
    transcript.note('an operator sets the expected number to 4');
    await transcript.run(30_000);
  }));

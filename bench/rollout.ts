/**
 * `npm run bench:rollout [-- --hosts 20]`: adoption of many containers at once, a rollout with nothing to do, and the
 * bytes of an update of the agent.
 *
 * Real machines each have processors; containers share ours. So "one alone" is taken as the longer of two times: what
 * one container takes, and the processor time that both ends use for that, times the hosts, divided by our processors.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { availableParallelism, loadavg } from 'node:os';
import * as path from 'node:path';
import { parseArgs } from 'node:util';
import { gzipSync } from 'node:zlib';
import { chunksOf } from '../agent/base/media/chunks.ts';
import { openCache } from '../build/cache.ts';
import { loadDefinition } from '../build/definition/load.ts';
import { clock, run } from '../build/host.ts';
import { agentProgram } from '../build/pipeline.ts';
import { hostPackage } from '../build/rollout/adopt/make-package.ts';
import { cacheEnvironment, ROOT } from '../test/images.ts';
import type { PlainHost } from '../test/ssh/plain-debian.ts';
import { plainLab } from '../test/ssh/plain-lab.ts';
import { median, seconds, table, verdict } from './figures.ts';

const count = Number(parseArgs({ options: { hosts: { type: 'string', default: '20' } } }).values.hosts);
assert.ok(Number.isInteger(count) && count > 1 && count <= 32, '--hosts: expected a number from 2 to 32');
const cleanUps: (() => unknown)[] = [];
try {
  await measure();
} finally {
  for (const cleanUp of cleanUps.toReversed()) await cleanUp();
}

async function measure(): Promise<void> {
  console.log(`load at the start: ${loadavg()[0]?.toFixed(1)}`);
  const names = Array.from({ length: count + 1 }, (_, index) => `bench${index}`);
  const lab = await plainLab(
    { after: (it) => cleanUps.push(it) },
    { name: 'bench', net: '10.92.2', hosts: names },
  );
  const [single, first] = lab.hosts;
  assert.ok(single && first);
  const rollout = (...words: string[]) =>
    timed(async () => {
      const { exitCode, of } = await lab.rollout(...words);
      assert.equal(exitCode, 0, JSON.stringify(of));
    });
  // The package is made once for any number of machines: it counts on neither side.
  const sources = { cache: await openCache(), signal: new AbortController().signal, largeFiles: [] };
  const agent = await agentProgram(sources.cache, sources.signal, () => {});
  const definition = await loadDefinition(lab.at('cluster.yaml'));
  await (await hostPackage('debian-13', { ...sources, agent, definition })).file();
  await buildChangedAgent(lab.at('changed'));

  const usedMs = await processorMs(single);
  const aloneMs = await rollout('adopt', '--only', single.name);
  const workMs = (await processorMs(single)) - usedMs;
  console.log(`one alone: ${seconds(aloneMs)} s, with ${seconds(workMs)} s of processor time`);
  await single.sh(
    "nft 'table inet bench { chain input { type filter hook input priority -300; tcp dport 22 counter; }; }'",
  );
  await rollout('agent', 'changed', '--only', single.name);
  const sent = Number(/bytes (\d+)/.exec(await single.sh('nft list table inet bench'))?.[1]);
  const difference = compressedDifference(readFileSync(agent.file), readFileSync(lab.at('changed')));
  console.log(`a changed agent: ${sent} bytes for a difference of ${difference}`);
  await lab.docker('kill', single.name);

  const adoptAll = () => rollout('adopt', '--only', ...names.slice(1));
  const allMs = await adoptAll();
  const sharedMs = Math.max(aloneMs, (workMs * count) / availableParallelism());
  const known = `UserKnownHostsFile=${lab.at('machines.known_hosts')}`;
  const login = [
    ...lab.engine.beside,
    'ssh',
    '-i',
    lab.at('id'),
    '-o',
    known,
    `root@${first.address}`,
    'true',
  ];
  const [again, trips]: [number[], number[]] = [[], []];
  for (let round = 0; round < 3; round++) {
    again.push(await adoptAll());
    trips.push(await timed(() => run(login)));
  }
  const [againMs, tripMs] = [median(again), median(trips)];
  console.log(
    table([
      ['what', 'measured', 'aim', ''],
      [
        `${count} adopted at once`,
        `${seconds(allMs)} s`,
        `1.3 x ${seconds(sharedMs)} s`,
        verdict(allMs <= 1.3 * sharedMs),
      ],
      [
        'nothing to do',
        `${seconds(againMs)} s`,
        `2 s + ${count} x ${seconds(tripMs)} s`,
        verdict(againMs <= 2_000 + count * tripMs),
      ],
      [
        'a changed agent, all packets to sshd',
        `${sent} bytes`,
        `1.1 x ${difference} bytes`,
        verdict(sent <= 1.1 * difference),
      ],
    ]),
  );
}

async function timed(work: () => Promise<unknown>): Promise<number> {
  const startMs = clock.monotonicMs();
  await work();
  return clock.monotonicMs() - startMs;
}

/** Of all that has run on it, and of the rollouts and their ssh here: proc_pid_stat(5), in hundredths of a second. */
async function processorMs(host: PlainHost): Promise<number> {
  const lines = (await host.sh('cat /proc/[0-9]*/stat || :')).trim().split('\n');
  const ticks = [...lines, readFileSync('/proc/self/stat', 'utf8')].flatMap((line) =>
    line
      .replace(/^.*\) /, '')
      .split(' ')
      .slice(11, 15),
  );
  return 10 * ticks.reduce((sum, each) => sum + Number(each), 0);
}

/** From a copy of the clone in which one sentence is longer. */
async function buildChangedAgent(output: string): Promise<void> {
  const copy = mkdtempSync(path.join(ROOT, '.cache', 'changed.'));
  cleanUps.push(() => rmSync(copy, { recursive: true }));
  await run(
    ['cp', '--archive', '--link', ...readdirSync(ROOT).filter((name) => !name.startsWith('.')), copy],
    { cwd: ROOT },
  );
  const file = path.join(copy, 'agent/base/errors.ts');
  const text = readFileSync(file, 'utf8');
  assert.ok(text.includes('please report it'));
  // It is a link to ours.
  rmSync(file);
  writeFileSync(file, text.replaceAll('please report it', 'please be so kind as to report it'));
  await run([process.execPath, 'build/main.ts', 'agent', '--output', output], {
    cwd: copy,
    env: cacheEnvironment(),
  });
}

function compressedDifference(old: Buffer, changed: Buffer): number {
  const known = new Set(chunksOf(old).map(({ id }) => id));
  const others = chunksOf(changed).filter(({ id }) => !known.has(id));
  return gzipSync(
    Buffer.concat(others.map(({ offset, length }) => changed.subarray(offset, offset + length))),
    { level: 9 },
  ).length;
}
